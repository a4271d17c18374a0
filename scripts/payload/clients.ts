/** Builds and packs kubectl and Helm: `dist/clients-TARGET.tar.zst` and `.json` beside it. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ClientFacts } from '../../agent/payload/embedded.ts'
import { writeTar } from '../../agent/payload/tar.ts'
import { readFilled, readRecord, replaceFile, sha256 } from '../inputs/cache.ts'
import { clientsPin, clientVersions } from './go-pins.ts'
import { buildGoProgram } from './go-programs.ts'
import type { Target } from './packages.ts'

const compressionLevel = 12

export const clientsArchivePath = (target: Target, dist: string): string => join(dist, `clients-${target}.tar.zst`)

/** Writes the two files into `dist`. The program is compiled and compressed only if the cache does not have it. */
export function distributeClients(target: Target, dist: string): ClientFacts {
  const { file: folder } = buildGoProgram(clientsPin, target)
  const cached = join(folder, `level-${compressionLevel}`)
  if (!readRecord(`${cached}.json`)) {
    const tar = writeTar([
      { path: 'kubectl', mode: 0o755, content: readFilled(folder, 'kubectl') },
      { path: 'licences', mode: 0o644, content: readFilled(folder, 'licence') },
    ])
    const archive = Bun.zstdCompressSync(tar, { level: compressionLevel })
    const facts: ClientFacts = {
      sha256: sha256(archive),
      tarSha256: sha256(tar),
      sizeBytes: archive.length,
      versions: clientVersions,
    }
    replaceFile(`${cached}.tar.zst`, archive)
    replaceFile(`${cached}.json`, JSON.stringify(facts))
  }
  const facts: ClientFacts = JSON.parse(readFileSync(`${cached}.json`, 'utf8'))
  const archive = readFileSync(`${cached}.tar.zst`)
  if (sha256(archive) !== facts.sha256) throw new Error(`the cache is damaged: remove ${folder}`)
  replaceFile(clientsArchivePath(target, dist), archive)
  replaceFile(join(dist, `clients-${target}.json`), JSON.stringify(facts))
  return facts
}
