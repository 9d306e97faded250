#!/bin/sh
# commit.sh ROOT         prints the C file that says which commit the tree ROOT is (commit.h)
# commit.sh ROOT dist    for `meson dist`: leaves the commit in the tarball, as .commit
#
# git is told where the repository is. It would otherwise find that of a project around this one.
set -eu

root=$1
commit=
modified=false
unset GIT_INDEX_FILE

own_git() {
    git --no-optional-locks -C "$root" --git-dir=.git --work-tree=. "$@"
}

if [ -e "$root/.git" ] && commit=$(own_git rev-parse --verify --quiet HEAD); then
    changes=$(own_git status --porcelain --untracked-files=no) && [ -z "$changes" ] || modified=true
elif [ -f "$root/.commit" ]; then
    commit=$(tr -cd 0-9a-f < "$root/.commit")
fi

if [ "${2:-}" = dist ]; then
    echo "$commit" > "$MESON_PROJECT_DIST_ROOT/.commit"
    exit
fi
cat <<END
#include "cmd/lab/sim/play/commit.h"

const char commit_id[] = "$commit";
const bool commit_is_modified = $modified;
END
