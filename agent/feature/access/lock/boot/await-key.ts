import { setTimeout as sleep } from 'node:timers/promises'
import { Backoff, type BackoffPolicy } from '../../../../../mesh/clock/backoff.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { openSlot } from '../method/open-slot.ts'
import { bootKeysOf } from '../method/wrapping.ts'
import type { Method } from '../shared/summary.ts'
import { installDiskKey, readDiskKey } from '../state/disk-key.ts'
import type { Header, InterimSlot, Slot } from '../state/header.ts'

const everySecond: BackoffPolicy = { firstMs: 1000, maxMs: 1000 }
const retries: Partial<Record<Method, BackoffPolicy>> = {
  cluster: { firstMs: 1000, maxMs: 120_000 },
  tpm: { firstMs: 1000, maxMs: 60_000 },
}
/** The kernel has no event for the key that `skein unlock` adds. */
const pollMs = 200

interface Waiting {
  signal: AbortSignal
  log: Logger
  failed(slot: Slot, reason: string): void
}

/** Tries all slots at the same time, until one gives the disk key or somebody runs `skein unlock`. */
export async function awaitDiskKey(root: string, header: Header, waiting: Waiting): Promise<Buffer> {
  const { log, failed } = waiting
  const done = new AbortController()
  const signal = AbortSignal.any([waiting.signal, done.signal])
  const request = { node: header.node, signal, log }
  const keepTrying = async (slot: Slot | InterimSlot) => {
    const keys = bootKeysOf('bootSeed' in slot ? slot : header)
    for (const backoff = new Backoff(retries[slot.method] ?? everySecond); ;) {
      try {
        return {
          by: slot.method,
          key: await openSlot(slot, { ...request, keys, refused: (reason) => failed(slot, reason) }),
        }
      } catch (error) {
        if (!signal.aborted) failed(slot, (error as Error).message)
      }
      await sleep(backoff.nextMs(), undefined, { signal })
    }
  }
  const byHand = async () => {
    for (; ; await sleep(pollMs, undefined, { signal })) {
      const key = await readDiskKey(root, header.keyId)
      if (key !== undefined) return { by: 'recovery key', key }
    }
  }
  try {
    const { by, key } = await Promise.race([
      byHand(),
      ...[...header.slots, ...(header.interimSlots ?? [])].map(keepTrying),
    ])
    await installDiskKey(root, key)
    log.info('the data directory is unlocked', { by })
    return key
  } catch (error) {
    waiting.signal.throwIfAborted()
    throw error
  } finally {
    done.abort()
  }
}
