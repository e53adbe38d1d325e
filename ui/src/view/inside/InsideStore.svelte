<!-- The inside of the opened store, in the place of the stage. -->
