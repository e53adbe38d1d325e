package probe

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strconv"
)

// unpack returns the first bytes and the first bool among values and their fields. Without a bool, it reports whether there are bytes.
func unpack(values ...interface{}) (data []byte, ok bool) {
	hasBool := false
	take := func(v reflect.Value) {
		if v.Kind() == reflect.Bool && !hasBool {
			ok, hasBool = v.Bool(), true
		} else if v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8 && data == nil {
			data = v.Bytes()
		}
	}
	for _, value := range values {
		v := reflect.Indirect(reflect.Indirect(reflect.ValueOf(value)))
		take(v)
		for i := 0; v.Kind() == reflect.Struct && i < v.NumField(); i++ {
			take(v.Field(i))
		}
	}
	return data, ok || !hasBool && data != nil
}

// endName returns the first field of an end that can be its name.
func endName(end reflect.Value) string {
	end = reflect.Indirect(end)
	for _, kind := range [...]reflect.Kind{reflect.Interface, reflect.String} {
		for i := 0; end.Kind() == reflect.Struct && i < end.NumField(); i++ {
			if v := end.Field(i); v.Kind() == reflect.Interface && v.Elem().Kind() == reflect.String {
				return v.Elem().String() // The race detector would take the pool of package fmt for synchronization.
			} else if v.Kind() == kind {
				return fmt.Sprint(v)
			}
		}
	}
	return ""
}

func address(object interface{}) int64 {
	if v := reflect.ValueOf(object); v.Kind() == reflect.Ptr || v.Kind() == reflect.Chan {
		return int64(v.Pointer())
	}
	return 0
}

func field(v reflect.Value, name string) reflect.Value {
	if v = reflect.Indirect(v); v.Kind() != reflect.Struct {
		return reflect.Value{}
	}
	return v.FieldByName(name)
}

// number returns 0 for a field that is missing.
func number(v reflect.Value, name string) int64 {
	if v = field(v, name); v.Kind() == reflect.Bool {
		return bit(v.Bool())
	} else if wide := reflect.TypeOf(int64(0)); v.IsValid() && v.Type().ConvertibleTo(wide) {
		return v.Convert(wide).Int()
	}
	return 0
}

func bit(is bool) int64 {
	if is {
		return 1
	}
	return 0
}

func name(value interface{}) string {
	if text, ok := value.(string); ok {
		return text
	}
	return fmt.Sprint(value)
}

// asJSON leaves out a command of the student's own type, which may be in use elsewhere.
func asJSON(command interface{}) (text []byte) {
	switch command := command.(type) {
	case int:
		text = strconv.AppendInt(nil, int64(command), 10)
	case string, nil:
		text, _ = json.Marshal(command)
	}
	return text
}
