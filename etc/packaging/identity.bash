# shellcheck shell=bash
# Sets $version, $maintainer and SOURCE_DATE_EPOCH for a package of the programs in the folder $programs, at the project's root.
# Outside of a git checkout, SOURCE_DATE_EPOCH, DEBFULLNAME and DEBEMAIL must be set.

if [ ! -x "$programs/baton" ]; then
  echo "there is no $programs/baton: run make programs, or name the folder that has it" >&2
  exit 1
fi
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct)}
export SOURCE_DATE_EPOCH
maintainer="${DEBFULLNAME:-$(git log -1 --format=%cn)} <${DEBEMAIL:-$(git log -1 --format=%ce)}>"
version=$("$programs/baton" --version | sed -n '1s/^baton //p')
# Before its release a version sorts below the released one, and above all that was built of earlier commits.
if ! grep -qF "## [$version]" CHANGELOG.md; then
  version+="~$(date -u -d "@$SOURCE_DATE_EPOCH" +%Y%m%d.%H%M%S)"
fi
