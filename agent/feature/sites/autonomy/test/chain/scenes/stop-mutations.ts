const shutdown = 'agent/feature/data/volumes/shutdown'
const votes = 'mesh/site-log/vote-controller.ts'
const violates = 'the documented result'

/** The safeguards of a shop that is switched off at night. See mutations.ts. */
// biome-ignore format: a table
export const stopMutations = [
  { name: 'a poweroff hands over at once', scene: 'night-primary-boots/copied', violates,
    file: 'agent/worker/shutdown/graceful-shutdown.ts', from: 'lingerMs = 15_000', to: 'lingerMs = 0' },
  { name: 'nothing is flushed to a standby that stops too', scene: 'night-standby-boots/copied', violates,
    file: `${shutdown}/sequence.ts`, from: 'group.successors.find(isReceiving)', to: 'undefined' },
  { name: 'the first of two stopping servers gives its vote away', scene: 'night-standby-boots/mirrored', violates,
    file: 'mesh/site-log/site-log.ts', from: 'if (this.keepsPairing)', to: 'if (false)' },
  { name: 'the last of two stopping servers claims the vote', scene: 'night-standby-boots/mirrored', violates,
    file: votes, from: 'isLeaving || this.#keepsPairing', to: 'isLeaving' },
  { name: "the router's pairing is kept overnight", scene: 'night-primary-boots/mirrored', violates,
    file: votes, from: '!arbiter.needsBothAtBoot', to: 'true' },
  { name: "a silent arbiter's pairing is kept overnight", scene: 'night-without-arbiter/copied', violates,
    file: votes, from: 'arbiter?.silentForMs === 0', to: '!!arbiter' },
]
