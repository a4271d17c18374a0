/** The text of NOTICE, from the lock file and the pins' licences. */

import { tableText } from '../../agent/framework/command/table-text.ts'
import { type DebianPackage, sourceOf } from '../debian/package.ts'
import { clientsPin, clientVersions, goPins, helmModule } from '../payload/go-pins.ts'
import { packagePins, payloadPackages } from '../payload/packages.ts'
import { type Lock, packageKey } from './lock-file.ts'

const table = ([heads, ...rows]: string[][]): string => tableText(heads!, rows).replace(/^/gm, '  ')

function debianRow(locked: DebianPackage): string[] {
  const { licence } = packagePins.find(({ name }) => name === locked.name)!
  return [locked.name, locked.version, sourceOf(locked), licence]
}

export function noticeText({ others, debian }: Lock): string {
  const versionOf = (name: string) => others.find((each) => each.name === name)!.version
  const bundled = new Set(payloadPackages('linux-x64').map(packageKey))
  const packages = debian.filter((each) => bundled.has(packageKey(each))).sort((a, b) => (a.name < b.name ? -1 : 1))
  const programs = [
    ...goPins.map(({ module, licence }) => [module, versionOf(module), licence]),
    [clientsPin.module, versionOf(clientsPin.module), clientsPin.licence],
    [helmModule, clientVersions.helm, clientsPin.licence],
  ]
  return `Skein
Copyright the Skein contributors. Licensed under the Apache License, Version 2.0 (see LICENSE).

This file is generated from scripts/inputs.lock. \`skein version --parts\` prints the versions in a given executable.

The executable contains Bun ${versionOf('bun')} (MIT). Bun includes JavaScriptCore and parts of WebKit under LGPL-2.0 and BSD
licences, and other libraries that its own licence file lists. The executable also contains npm packages under the MIT,
ISC, BSD and Apache-2.0 licences, which bun.lock names. One of them is sodium-native, with libsodium (ISC).

The following programs are separate files inside the executable. They are built from unmodified Go modules, with Go's
standard library (BSD-3-Clause). The source of each module is available under its module path, in the version that the
go.mod files in scripts/payload/go name.

${table([['MODULE', 'VERSION', 'LICENCE'], ...programs])}

The following programs and libraries are also separate files. They come from Debian packages, whose versions for amd64
are listed. They are unmodified, with one exception: files that call functions such as strtol by the names that glibc
2.38 introduced are changed to use the earlier names (scripts/payload/older-glibc.ts). catatonit, which runs as \`pause\`,
and BusyBox are linked statically with glibc.

${table([['PACKAGE', 'VERSION', 'SOURCE PACKAGE', 'MAIN LICENCE'], ...packages.map(debianRow)])}

A node has each package's full copyright file, and the licences and notices of all Go modules, in payload/current/licences
below its data directory. The texts of the GPL, LGPL, Apache and Mozilla licences are in licences/common. The licences of
the modules in kubectl and Helm are in the file \`licences\` beside the unpacked program, whose path
\`skein helm env HELM_BIN\` prints.

Source offer: the complete corresponding source of each Debian package is what Debian publishes for the version that
\`skein version --parts\` prints (\`apt-get source PACKAGE=VERSION\`, or Debian's snapshot archive for older versions).
Whoever distributes the executable also makes this offer: for three years, anyone who has the executable may ask the
distributor for these sources, at no more than the cost of providing them. The same applies to the Debian packages in a
release's saved inputs, whose versions scripts/inputs.lock lists.
`
}
