/** A CycloneDX software bill of materials, for one executable. The payload's manifest has the locked versions, or their successors. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { BunPlugin } from 'bun'
import { manifestPath, type PayloadManifest, type PayloadPackage } from '../../agent/payload/manifest.ts'
import { measureFile } from '../../agent/release/manifest.ts'
import type { DebianPackage } from '../debian/package.ts'
import { goPins } from '../payload/go-pins.ts'
import { packagePins } from '../payload/packages.ts'
import { goModulesOf } from './go-modules.ts'

export const sbomSuffix = '.cdx.json'

interface Component {
  type: 'application' | 'library' | 'platform'
  name: string
  version: string
  purl: string
  hashes?: { alg: 'SHA-256'; content: string }[]
  licenses?: { expression: string }[]
  /** `excluded` marks a tool that built the executable and is not part of it. */
  scope?: 'excluded'
}

export interface SbomSources {
  executable: string
  version: string
  commit: string
  target: string
  /** The directories of the bundled npm packages. */
  npmPackages: Iterable<string>
  /** The archives of the bundled programs. */
  archives: readonly Uint8Array[]
  /** From the lock file: the hash of the embedded Bun, and the compilers. */
  bunSha256: string
  tools: readonly DebianPackage[]
}

/** Adds the directory of each npm package that the bundler loads. It must precede plugins that replace modules. */
export function recordPackages(directories: Set<string>): BunPlugin {
  return {
    name: 'skein-record-packages',
    setup(build) {
      build.onLoad({ filter: /\/node_modules\// }, ({ path }) => {
        const parts = path.split('/')
        const name = parts.lastIndexOf('node_modules') + 1
        directories.add(parts.slice(0, name + (parts[name]!.startsWith('@') ? 2 : 1)).join('/'))
        return undefined
      })
    },
  }
}

function library(ecosystem: string, name: string, version: string, qualifiers = ''): Component {
  const path = name.split('/').map(encodeURIComponent).join('/')
  return {
    type: 'library',
    name,
    version,
    purl: `pkg:${ecosystem}/${path}@${encodeURIComponent(version)}${qualifiers}`,
  }
}

function npmComponent(directory: string): Component {
  const { name, version, license, licenses } = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'))
  const expression = license?.type ?? license ?? licenses?.[0]?.type
  return { ...library('npm', name, version), licenses: expression ? [{ expression }] : undefined }
}

function packageComponent({ name, version, module, suite, architecture, sha256 }: PayloadPackage): Component {
  const licence = [...goPins, ...packagePins].find((pin) => pin.name === name)?.licence
  const licenses = licence ? [{ expression: licence }] : undefined
  if (module) return { ...library('golang', module, `v${version}`), licenses }
  const component = library('deb/debian', name, version, `?arch=${architecture}&distro=${suite}`)
  return { ...component, hashes: [{ alg: 'SHA-256', content: sha256 }], licenses }
}

async function* payloadComponents(archive: Uint8Array): AsyncGenerator<Component> {
  for (const [path, file] of await new Bun.Archive(Bun.zstdDecompressSync(archive)).files()) {
    const content = Buffer.from(await file.arrayBuffer())
    if (path.endsWith('.tar.zst')) yield* payloadComponents(content)
    else if (path === manifestPath) yield* (JSON.parse(`${content}`) as PayloadManifest).packages.map(packageComponent)
    else yield* goModulesOf(content).map((module) => library('golang', module.path, module.version))
  }
}

/** The document has no timestamp or serial number, so equal executables have equal SBOMs. */
export async function createSbom({
  executable,
  version,
  commit,
  target,
  npmPackages,
  archives,
  bunSha256,
  tools,
}: SbomSources): Promise<string> {
  const found: Component[] = [
    { ...library('npm', 'bun', Bun.version), type: 'platform', hashes: [{ alg: 'SHA-256', content: bunSha256 }] },
    ...Array.from(npmPackages, npmComponent),
    ...(await Promise.all(archives.map((archive) => Array.fromAsync(payloadComponents(archive))))).flat(),
  ]
  const excluded = tools.map((tool): Component => ({ ...packageComponent(tool), scope: 'excluded' }))
  // Where a component occurs twice, the bundled one replaces the tool, and fields add up.
  const byPurl = new Map<string, Component>()
  for (const each of [...excluded, ...found])
    byPurl.set(each.purl, { ...byPurl.get(each.purl), scope: undefined, ...each })
  const purls = [...byPurl.keys()].sort()
  const component = {
    'bom-ref': 'skein',
    type: 'application',
    name: 'skein',
    version,
    hashes: [{ alg: 'SHA-256', content: (await measureFile(executable)).sha256 }],
    licenses: [{ expression: 'Apache-2.0' }],
    properties: [
      { name: 'skein:commit', value: commit },
      { name: 'skein:target', value: target },
    ],
  }
  const document = {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    metadata: { component },
    components: purls.map((purl) => ({ 'bom-ref': purl, ...byPurl.get(purl) })),
    dependencies: [{ ref: 'skein', dependsOn: purls.filter((purl) => !byPurl.get(purl)!.scope) }],
  }
  return `${JSON.stringify(document, undefined, 2)}\n`
}
