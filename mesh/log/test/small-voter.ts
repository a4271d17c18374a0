import CoreStorage from 'hypercore-storage'
import { systemClock } from '../../clock/clock.ts'
import type { StoreSizes } from '../../hypercore-store/sizes.ts'
import { silentLogger } from '../../logger/logger.ts'
import { Durations } from '../durations.ts'
import type { MemberLog } from '../member-log.ts'
import { openLoneVoter, testVoter } from './lone-voter.ts'

const sizes: StoreSizes = { segmentBytes: 2 ** 19, tableBytes: 2 ** 18, cacheBytes: 2 ** 16, freeableBytes: 2 ** 21 }

/** A lone voter with small segments, and the numbers of the payloads that it has delivered. */
export async function openSmallVoter(directory: string): Promise<{ log: MemberLog; delivered: number[] }> {
  const disk = { storage: new CoreStorage(directory, { sizes }), fsync: new Durations() }
  const log = await openLoneVoter({ ...testVoter, directory, clock: systemClock, logger: silentLogger }, disk)
  const delivered: number[] = []
  await log.subscribe(0, async (blocks) => {
    for (const { payload } of blocks) delivered.push(...numbersIn(payload))
  })
  return { log, delivered }
}

export function numberedPayload(number: number): Buffer {
  return Buffer.from(`a payload that has the <number ${number}>`.padEnd(8000))
}

export function numbersIn(bytes: Uint8Array): number[] {
  return [
    ...Buffer.from(bytes)
      .toString('latin1')
      .matchAll(/<number (\d+)>/g),
  ].map((match) => Number(match[1]))
}
