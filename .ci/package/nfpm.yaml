# The deb and rpm packages. .ci/dist sets VERSION, ARCH, MAINTAINER, FILES, which is the folder of the archive for the same processor, and
# EXTRAS, which has what only packages need.
name: raftplay
version: ${VERSION}
version_schema: none
arch: ${ARCH}
section: education
maintainer: ${MAINTAINER}
license: Apache-2.0
description: |
  visual playground for the Raft consensus algorithm
  raftplay runs clusters of real Raft stores, simulated in a browser or live on
  disks and sockets. It has a course, holds classes and explains etcd's logs.
contents:
  - { src: "${FILES}/raftplay", dst: /usr/bin/raftplay, expand: true }
  - { src: "${FILES}/completions/raftplay.bash", dst: /usr/share/bash-completion/completions/raftplay, expand: true }
  - { src: "${FILES}/completions/raftplay.fish", dst: /usr/share/fish/vendor_completions.d/raftplay.fish, expand: true }
  - { src: "${FILES}/completions/_raftplay", dst: /usr/share/zsh/vendor-completions/_raftplay, expand: true, packager: deb }
  - { src: "${FILES}/completions/_raftplay", dst: /usr/share/zsh/site-functions/_raftplay, expand: true, packager: rpm }
  - { src: "${EXTRAS}/raftplay.1.gz", dst: /usr/share/man/man1/raftplay.1.gz, expand: true }
  - { src: .ci/package/lintian-overrides, dst: /usr/share/lintian/overrides/raftplay, file_info: { mode: 0644 }, packager: deb }
  - { dst: /usr/share/doc/raftplay, type: dir }
  - { src: "${EXTRAS}/changelog.gz", dst: /usr/share/doc/raftplay/changelog.gz, expand: true, packager: deb }
  - { src: "${FILES}/*.md", dst: /usr/share/doc/raftplay/, expand: true }
  - { src: "${FILES}/docs", dst: /usr/share/doc/raftplay/docs, type: tree, expand: true }
  - { src: "${FILES}/LICENSE", dst: /usr/share/doc/raftplay/LICENSE, expand: true }
  # Both systems keep these files even if they leave out documentation.
  - { src: "${EXTRAS}/copyright", dst: /usr/share/doc/raftplay/copyright, expand: true, packager: deb }
  - { dst: /usr/share/licenses/raftplay, type: dir, packager: rpm }
  - { src: "${FILES}/licenses.txt", dst: /usr/share/licenses/raftplay/licenses.txt, type: license, expand: true, packager: rpm }
  - { src: .ci/package/raftplay-store.service, dst: /usr/lib/systemd/system/raftplay-store.service, file_info: { mode: 0644 } }
  - { dst: /etc/raftplay, type: dir }
  - { src: .ci/package/store.yaml, dst: /etc/raftplay/store.yaml, type: config|noreplace, file_info: { mode: 0644 } }
scripts:
  postinstall: .ci/package/after-install
  preremove: .ci/package/before-remove
rpm:
  buildhost: localhost
