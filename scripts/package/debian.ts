/** The Debian package: the executable, its service, its manual page and the completions of its commands. */

import {
  constants,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { declaredProgram } from '../../agent/cli/program.ts'
import { bashCompletion } from '../../agent/cli/shells/bash.ts'
import { fishCompletion } from '../../agent/cli/shells/fish.ts'
import { zshCompletion } from '../../agent/cli/shells/zsh.ts'
import { defaultDataDirectory } from '../../agent/framework/data-directory.ts'
import { packagedUnit, unitText } from '../../agent/host/systemd/unit.ts'
import { version } from '../../package.json'
import { run } from '../inputs/run.ts'
import { debianNames, type Target } from '../payload/packages.ts'
import { manualPage } from './manual-page.ts'

const root = join(import.meta.dir, '../..')
const maintainer = 'The Skein contributors <contributors@skein.invalid>'
/** For dpkg, 1.0.0-dev is a revision of 1.0.0 and thus newer, whereas 1.0.0~dev is older. */
const debianVersion = version.replaceAll('-', '~')
const maintainerScripts = ['preinst', 'postinst', 'prerm', 'postrm']

export interface DebianOrder {
  target: Target
  executable: string
  /** Where the package goes, under Debian's name for it. */
  folder: string
}

/** Makes the package and gives its path. The same executable and commit give the same bytes. */
export async function makeDebianPackage({ target, executable, folder }: DebianOrder): Promise<string> {
  const { architecture } = debianNames[target]
  const file = join(folder, `skein_${version}_${architecture}.deb`)
  // Beside the package, where the executable is likely to be a mere reflink.
  const staging = mkdtempSync(join(folder, '.skein-deb-'))
  try {
    const put = (path: string, content: string | Uint8Array) => {
      mkdirSync(dirname(join(staging, path)), { recursive: true })
      writeFileSync(join(staging, path), content)
    }
    const seconds = sourceSeconds()
    for (const [path, content] of Object.entries(await files(seconds))) put(path, content)
    mkdirSync(join(staging, 'usr/bin'))
    copyFileSync(executable, join(staging, 'usr/bin/skein'), constants.COPYFILE_FICLONE)
    const sums = run(['sh', '-c', 'find usr -type f -print0 | LC_ALL=C sort -z | xargs -0 md5sum'], staging)
    const kilobytes = Number(run(['du', '--summarize', '--apparent-size', '--block-size=1024', staging]).split('\t')[0])
    put('DEBIAN/control', control(architecture, kilobytes))
    put('DEBIAN/md5sums', sums)
    const scripts = maintainerScripts.map((name) => join(staging, 'DEBIAN', name))
    for (const script of scripts) copyFileSync(join(import.meta.dir, 'debian', basename(script)), script)
    // Whatever the umask, and the modes in this checkout.
    run(['chmod', '-R', 'u=rwX,go=rX', staging])
    run(['chmod', '755', join(staging, 'usr/bin/skein'), ...scripts])
    const build = ['dpkg-deb', '--root-owner-group', '-Zzstd', '--build', staging, `${staging}.deb`]
    run(['env', `SOURCE_DATE_EPOCH=${seconds}`, ...build])
    renameSync(`${staging}.deb`, file)
  } finally {
    rmSync(`${staging}.deb`, { force: true })
    rmSync(staging, { recursive: true, force: true })
  }
  return file
}

/** Path in the package -> content, but for the executable. */
async function files(seconds: number): Promise<Record<string, string | Uint8Array>> {
  const program = await declaredProgram()
  const packed = (text: string) => gzipSync(text, { level: 9 })
  return {
    [packagedUnit.slice(1)]: unitText({ executable: '/usr/bin/skein', flags: [], mounts: [defaultDataDirectory] }),
    'usr/share/man/man8/skein.8.gz': packed(manualPage(program, version)),
    'usr/share/bash-completion/completions/skein': bashCompletion(program),
    'usr/share/zsh/vendor-completions/_skein': zshCompletion(program),
    'usr/share/fish/vendor_completions.d/skein.fish': fishCompletion(program),
    'usr/share/doc/skein/copyright': copyright(),
    'usr/share/doc/skein/changelog.gz': packed(changelog(seconds)),
  }
}

function control(architecture: string, kilobytes: number): string {
  return `Package: skein
Version: ${debianVersion}
Architecture: ${architecture}
Maintainer: ${maintainer}
Installed-Size: ${kilobytes}
Depends: libc6 (>= 2.34), libgcc-s1, libseccomp2, libstdc++6
Recommends: ca-certificates
Suggests: bash-completion, kubernetes-client
Section: admin
Priority: optional
Description: Kubernetes node: worker and control-plane peer at once
 One executable, the same on every server, with the container runtime inside.
 Servers behind NAT join automatically, three of them vote, and kubectl works
 against any node's own API.
 .
 Installing it starts nothing: "skein install" creates a cluster or joins one.
`
}

function copyright(): string {
  const notice = readFileSync(join(root, 'NOTICE'), 'utf8').trimEnd()
  return `Format: https://www.debian.org/doc/packaging-manuals/copyright-format/1.0/
Comment:
${notice.replace(/^$/gm, '.').replace(/^/gm, ' ')}

Files: *
Copyright: The Skein contributors
License: Apache-2.0
 On Debian systems the text of this licence is in /usr/share/common-licenses/Apache-2.0.
`
}

function changelog(seconds: number): string {
  const date = new Date(seconds * 1000).toUTCString().replace('GMT', '+0000')
  return `skein (${debianVersion}) unstable; urgency=medium\n\n  * Built from its repository, whose history lists the changes.\n\n -- ${maintainer}  ${date}\n`
}

/** The time that the package's files get: that of the commit, or what reproducible builds agree on. */
function sourceSeconds(): number {
  const named = process.env.SOURCE_DATE_EPOCH
  const seconds = Number(named ?? run(['git', 'log', '-1', '--format=%ct'], root))
  if (!Number.isInteger(seconds)) throw new Error(`SOURCE_DATE_EPOCH=${named}: expected seconds since 1970`)
  return seconds
}
