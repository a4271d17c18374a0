import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { type ClientTarget, clientName } from '../executable/client.ts'
import { debianNames, type Target } from '../payload/packages.ts'
import { sbomSuffix } from './sbom.ts'
import { readSigningKey, signRelease, type UnsignedRelease } from './sign.ts'

interface ReleasePlan extends Omit<UnsignedRelease, 'files'> {
  targets: readonly Target[]
  /** Writes the executable, and its Debian package and SBOM beside it. */
  build(target: Target, outfile: string): void
  /** `build` writes a client, and its SBOM beside it. */
  clients?: { targets: readonly ClientTarget[]; build(target: ClientTarget, outfile: string): void }
  /** Writes the archive from which the release can be built again without a network. */
  saveInputs(targets: readonly Target[], file: string, clients?: readonly ClientTarget[]): void
}

/** Creates the release's directory. It appears only when it is complete and signed. */
export async function assembleRelease({ targets, build, clients, saveInputs, ...release }: ReleasePlan): Promise<void> {
  const { folder, keyFile, version } = release
  const key = readSigningKey(keyFile)
  if (existsSync(folder)) throw new Error(`${folder} already exists; remove it, or choose another directory with --out`)
  mkdirSync(dirname(folder), { recursive: true })
  const staging = mkdtempSync(`${folder}.new-`)
  try {
    const files: UnsignedRelease['files'] = [
      { name: 'install.sh', kind: 'installer' },
      { name: 'release-key.pub', kind: 'key' },
    ]
    writeFileSync(join(staging, 'release-key.pub'), `${key.text}\n`)
    const installer = readFileSync(join(import.meta.dir, 'install.sh'), 'utf8').replace('@SIGNING_KEY@', key.text)
    writeFileSync(join(staging, 'install.sh'), installer, { mode: 0o755 })
    for (const target of targets) {
      const name = `skein-${target}`
      build(target, join(staging, name))
      files.push(
        { name, kind: 'executable', target },
        { name: name + sbomSuffix, kind: 'sbom', target },
        { name: `skein_${version}_${debianNames[target].architecture}.deb`, kind: 'deb', target },
      )
    }
    for (const target of clients?.targets ?? []) {
      const name = clientName(target)
      clients!.build(target, join(staging, name))
      files.push({ name, kind: 'client', target }, { name: name + sbomSuffix, kind: 'sbom', target })
    }
    const inputs = `skein-${version}-inputs.tar.gz`
    saveInputs(targets, join(staging, inputs), clients?.targets)
    files.push({ name: inputs, kind: 'inputs' })
    await signRelease({ ...release, folder: staging, files })
    chmodSync(staging, 0o755)
    renameSync(staging, folder)
  } finally {
    rmSync(staging, { recursive: true, force: true })
  }
}
