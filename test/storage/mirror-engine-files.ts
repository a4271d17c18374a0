import { join, resolve } from 'node:path'
import { fetchPackages } from '../../scripts/payload/pack.ts'
import { drbdPin } from '../../scripts/payload/packages.ts'
import { output } from '../lab/command.ts'
import { databaseFiles, withLibraries } from './machine-programs.ts'

/** What agent/feature/data/volumes/mirror/test/main.ts needs in its virtual machine. */
export async function engineFiles(scratch: string): Promise<Record<string, string>> {
  const main = resolve(import.meta.dir, '../../agent/feature/data/volumes/mirror/test/main.ts')
  await output([process.execPath, 'build', '--target=bun', '--outdir', scratch, main])
  const { file } = fetchPackages('linux-x64').find(({ name }) => name === drbdPin.name)!
  await output(['dpkg-deb', '--extract', file, join(scratch, 'drbd')])
  const tools = Object.entries(drbdPin.files).map(([path, from]) => [
    `/opt/drbd-utils/${path}`,
    join(scratch, 'drbd', from),
  ])
  return {
    ...Object.fromEntries(tools),
    ...(await databaseFiles(scratch)),
    ...(await withLibraries(['btrfs', 'mkfs.btrfs', 'btrfstune'].map((name) => Bun.which(name)!))),
    '/opt/bun': process.execPath,
    '/opt/main.js': join(scratch, 'main.js'),
  }
}
