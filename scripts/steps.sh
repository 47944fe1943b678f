# shellcheck shell=bash
# Functions that run and time the steps of a script. One step at a time can run in the background.

step_folder=$(mktemp -d)
background_step=

# step NAME COMMAND…: runs the command, and prints its time. Needs `set -e`, so that a failure ends the script.
step() {
  local name=$1 started=$SECONDS
  shift
  printf '\n== %s\n' "$name"
  "$@"
  printf '== %4d s  %s\n' $((SECONDS - started)) "$name" | tee -a "$step_folder/times"
}

# in_background COMMAND…: starts the command in its own process group. `await_background` prints its output.
in_background() {
  set -m
  "$@" >"$step_folder/output" 2>&1 </dev/null &
  background_step=$!
  set +m
}

await_background() {
  local status=0
  wait "$background_step" || status=$?
  background_step=
  cat "$step_folder/output"
  return "$status"
}

# Stops the step in the background, and prints the times of the completed steps.
finish_steps() {
  if [ -n "$background_step" ]; then
    kill -- "-$background_step" 2>/dev/null || true
    wait "$background_step" || true
  fi
  printf '== %4d s  in total\n' "$SECONDS" >>"$step_folder/times"
  echo
  cat "$step_folder/times"
  rm -r "$step_folder"
}
