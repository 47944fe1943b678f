# shellcheck shell=bash
# Functions that install missing tools. Other scripts load this file in the root of the repository.

tools=$PWD/.test/tools

install_package() {
  [ "$(id -u)" = 0 ] || { echo "the Debian package $1 is missing; run: sudo apt-get install $1" >&2; exit 1; }
  echo "installing the Debian package $1" >&2
  apt-get -qq update
  DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends "$1"
}

# need PROGRAM PACKAGE: installs the Debian package if the program is missing.
need() { command -v "$1" >/dev/null || install_package "$2"; }

# need_crate PROGRAM VERSION: builds a missing program in `.test/tools`, and adds it to PATH.
need_crate() {
  PATH=$PATH:$tools/$1/bin
  command -v "$1" >/dev/null && return
  echo "building $1 in $tools" >&2
  CARGO_PROFILE_DEV_DEBUG=0 cargo install --quiet --locked --debug --root "$tools/$1" "$1@$2"
}

# need_prebuilt_crate PROGRAM VERSION: like `need_crate`, but prefers the build of conda-forge if micromamba is installed.
need_prebuilt_crate() {
  if ! PATH=$PATH:$tools/$1/bin command -v "$1" >/dev/null && command -v micromamba >/dev/null; then
    micromamba create --quiet --yes --prefix "$tools/$1" --channel conda-forge "$1=$2" || echo "cannot download $1" >&2
  fi
  need_crate "$@"
}
