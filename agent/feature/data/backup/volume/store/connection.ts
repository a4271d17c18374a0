import type { PaceFor } from '../../../../../framework/bulk/bulk-transfers.ts'
import type { RunTransfer } from '../../../../../framework/traffic-attribution.ts'
import type { Address } from '../../destination/address.ts'
import type { Destination } from '../../destination/destination.ts'
import { openDestination } from '../../destination/open.ts'

const idleMs = 5000

interface Session {
  destination: Promise<Destination>
  users: number
  timer?: Timer
  close(): void
}

export type UseDestination = <T>(work: (destination: Destination) => Promise<T>) => Promise<T>

/** Keeps a destination open across restic's many requests. After a failure, the next request connects again. */
export function sharedConnection(
  address: Address,
  credentialsFile: string | undefined,
  runTransfer: RunTransfer,
): UseDestination {
  let current: Session | undefined
  const open = (): Session => {
    const [opened, closed] = [Promise.withResolvers<Destination>(), Promise.withResolvers<void>()]
    const hold = async (paceFor?: PaceFor) => {
      const destination = await openDestination(address, credentialsFile, paceFor)
      // Fails if the disk is not mounted, which must not look like a destination without backups.
      await destination.list().then(() => opened.resolve(destination), opened.reject)
      await closed.promise
      destination.close?.()
    }
    const held = address.kind === 'folder' ? hold() : runTransfer(hold)
    held.catch(opened.reject)
    return { destination: opened.promise, users: 0, close: closed.resolve }
  }
  return async (work) => {
    current ??= open()
    const session = current
    const retire = () => {
      if (current === session) current = undefined
      if (session.users === 0) session.close()
    }
    clearTimeout(session.timer)
    session.users++
    try {
      return await work(await session.destination)
    } catch (error) {
      retire()
      throw error
    } finally {
      if (--session.users === 0) session.timer = setTimeout(retire, address.kind === 'folder' ? 0 : idleMs).unref()
    }
  }
}
