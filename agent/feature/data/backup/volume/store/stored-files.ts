import type { RateLimit } from '../../../../../../mesh/concurrency/rate-limit.ts'
import { type Destination, finalName, type StoredFile } from '../../destination/destination.ts'
import { collect, type RepositoryFiles } from '../restic/files.ts'
import type { UseDestination } from './connection.ts'

const types = ['data', 'index', 'keys', 'locks', 'snapshots']
const isHash = (name: string): boolean => /^[0-9a-f]{64}$/.test(name)

/**
 * A repository in restic's own layout, so that plain restic can open it.
 * @param access `append` can add backups, and can remove nothing but locks
 */
export function storedFiles(
  use: UseDestination,
  folder: string,
  limit: RateLimit,
  access: 'append' | 'full',
): RepositoryFiles {
  const pathOf = (file: string) => {
    const [type = '', name = '', ...rest] = file.split('/')
    if (file !== 'config' && !(types.includes(type) && isHash(name) && rest.length === 0)) throw invalidName()
    return type === 'data' ? `${folder}/data/${name.slice(0, 2)}/${name}` : `${folder}/${file}`
  }
  const refuseIf = (isChange: boolean) => {
    if (isChange && access === 'append') throw new Error('this repository is append-only')
  }
  const listPacks = async (destination: Destination) => {
    const packs: StoredFile[] = []
    for (const prefix of await destination.folders(`${folder}/data`)) {
      const below = `${folder}/data/${prefix}`
      for (const file of await destination.list(below)) {
        // With full access, restic lists packs only under an exclusive lock, so a partial file is abandoned.
        if (access === 'full' && finalName(file.name)) await destination.remove(`${below}/${file.name}`)
        else packs.push(file)
      }
    }
    return packs
  }
  return {
    async list(type) {
      if (!types.includes(type)) throw invalidName()
      const files = await use(type === 'data' ? listPacks : (destination) => destination.list(`${folder}/${type}`))
      return files.filter(({ name }) => isHash(name))
    },
    sizeOf: (file) => use((destination) => destination.sizeOf(pathOf(file))),
    read: (file, range) => use((destination) => collect(destination.read(pathOf(file), range))),
    async write(file, content) {
      const path = pathOf(file)
      refuseIf(file === 'config' || file.startsWith('keys/'))
      const hash = Buffer.from(await crypto.subtle.digest('SHA-256', content as Uint8Array<ArrayBuffer>)).toString(
        'hex',
      )
      if (file !== 'config' && !file.endsWith(hash)) throw new Error("a file's content does not match its name")
      await use(async (destination) => {
        // A file of this name has this content: the write is a retry.
        if ((await destination.sizeOf(path)) === undefined) await destination.write(path, limit.paced(content))
      })
    },
    async remove(file) {
      refuseIf(!file.startsWith('locks/'))
      await use((destination) => destination.remove(pathOf(file)))
    },
  }
}

const invalidName = (): Error => new Error('this is not the name of a file in a restic repository')
