/** What Skein must say about each kind of fault. */
import type { ServerState } from '../../../api/object/health/server-state.ts'
import type { Machine } from '../world/machine.ts'
import type { Diagnosis } from './diagnosis.ts'

export interface Expected {
  /** Undefined for a server that cannot be asked. */
  seenFrom(observer: Machine): Diagnosis | undefined
  /** Its alert comes only after minutes, or cannot be delivered. */
  skipsAlert?: boolean
  /** The code of a warning that this fault causes only in the lab. */
  ignores?: string
}

export const everywhere = (cause: RegExp | string, except?: Machine, states?: Diagnosis['states']): Expected => ({
  seenFrom: (observer) => (observer === except ? undefined : { cause: new RegExp(cause), states }),
})

export const dead = (machine: Machine): Expected =>
  everywhere(`^node-silent: ${machine.name} is down`, machine, { [machine.name]: 'dead' })

export const agentHangs = (machine: Machine): Expected =>
  everywhere(`^node-silent: the agent on ${machine.name} is not responding`, machine, {
    [machine.name]: 'agent-not-responding',
  })

/** The drill's alert is sent before the guard reports the disk, and names only the silent agent. */
export const diskFailed = (machine: Machine): Expected => ({
  ...everywhere(`^node-silent: ${machine.name} has a failed data disk`, machine, {
    [machine.name]: 'agent-not-responding',
  }),
  skipsAlert: true,
  // The lab's servers see each other's mounts.
  ignores: 'filesystem-read-only',
})

/** For a site of several servers without a voter. It cannot know the state of the servers beyond the cut. */
export function cutOff(inside: Machine[], all: Machine[]): Expected {
  const cause = new RegExp(`^site-cut-off: the site ${inside[0]!.site.name} .*is cut off`)
  return {
    seenFrom(observer) {
      const beyond: ServerState = inside.includes(observer) ? 'unknown' : 'up'
      const stateOf = (one: Machine): ServerState => (inside.includes(one) ? 'cut-off' : beyond)
      return { cause, states: Object.fromEntries(all.map((one) => [one.name, stateOf(one)])) }
    },
  }
}
