/** Debian 13's Ceph, as an image for pods and as a root directory for clients. Both are kept in the cache. */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { cacheDirectory } from '../../../scripts/debian/fetch.ts'
import { machineMirrors } from '../../../scripts/debian/suite.ts'
import { writeImageArchive } from '../../fixtures/images/archive.ts'
import { path, write } from '../../fixtures/images/root.ts'
import { output } from '../../lab/command.ts'

export const cephImage = 'skein.local/ceph:18'

const packages = 'ceph-mon,ceph-mgr,ceph-osd,base-files,bash,coreutils,dash,libc-bin'
/** A real host unpacks images slowly. */
const unusedFolders = ['usr/share/doc', 'usr/share/locale', 'usr/share/man']
const unusedPrograms = /^(?:cephfs-|radosgw|ceph-(?:objectstore|kvstore|osdomap|monstore)-tool)/

export interface CephPrograms {
  root: string
  archive: string
}

export async function cephPrograms(): Promise<CephPrograms> {
  const directory = cacheDirectory(`ceph-${Bun.hash(await Bun.file(import.meta.path).text()).toString(36)}`)
  const filesIn = (folder: string) => ({ root: join(folder, 'root'), archive: join(folder, 'ceph.tar') })
  if (existsSync(directory)) return filesIn(directory)
  const fresh = mkdtempSync(`${directory}.`)
  try {
    const { root, archive } = filesIn(fresh)
    const flags = ['--quiet', '--variant=extract', `--include=${packages}`]
    await output(['unshare', '--mount', 'mmdebstrap', ...flags, 'trixie', root, machineMirrors().main], {
      timeoutMs: 3600_000,
    })
    const programs = readdirSync(join(root, 'usr/bin')).filter((name) => unusedPrograms.test(name))
    for (const unused of [...unusedFolders, ...programs.map((name) => `usr/bin/${name}`)])
      rmSync(join(root, unused), { recursive: true })
    // No installation script has run.
    write(root, {
      'etc/passwd': 'root:x:0:0::/root:/bin/sh\nceph:x:167:167::/var/lib/ceph:/bin/false\n',
      'etc/group': 'root:x:0:\nceph:x:167:\n',
      'etc/ceph/ceph.conf': '',
    })
    mkdirSync(join(root, 'run/ceph'), { recursive: true })
    writeImageArchive(
      archive,
      { name: cephImage, layers: [root], config: { Env: [`PATH=${path}`] } },
      `${fresh}/layout`,
    )
    renameSync(fresh, directory)
  } finally {
    rmSync(fresh, { recursive: true, force: true })
  }
  return filesIn(directory)
}
