import type { Scene } from '../scene.ts'
import type { Server } from '../server.ts'

/** A row of the manual's table of failures. */
export interface Situation extends Scene {
  situation: string
  remark?: string
}

export const withArbiter = { thirdVote: ['cluster', 'witness'] } as const
export const withRouter = { thirdVote: ['router'] } as const
export const withoutRouter = { thirdVote: ['cluster', 'witness', 'third server'] } as const
export const pair = { thirdVote: ['cluster'], hasClockErrors: [false] } as const
export const guarded = { kind: ['StatefulSet'] } as const
export const takeover = 'See `skein site takeover`.'

export async function blackout(first: Server): Promise<void> {
  for (const server of [first, ...first.others]) server.cutPower()
  await first.world.wait(10_000, 60_000)
  first.start()
}
