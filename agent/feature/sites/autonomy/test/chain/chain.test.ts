import { expect, setDefaultTimeout, test } from 'bun:test'
import { join } from 'node:path'
import { root } from '../../../../../../test/checks/source-files.ts'
import { scenes } from './histories.ts'
import { mutations } from './mutations.ts'
import { randomHistory, randomStandIn } from './random-history.ts'
import { arpScenes } from './scenes/arp-scenes.ts'
import { fencedWorkloads } from './scenes/fenced-workloads.ts'
import { grantScenes } from './scenes/grant-scenes.ts'
import { mirrorFaults } from './scenes/mirror-faults.ts'
import { mirrorLife } from './scenes/mirror-life.ts'
import { stopRaces } from './scenes/planned-stops.ts'
import { simulate } from './simulation.ts'

// Bounded by steps, so a busy machine cannot fail these tests.
setDefaultTimeout(0)

const ofMirrors = Object.keys({ ...mirrorFaults, ...mirrorLife }).map((name) => `mirror-${name}`)
const rare = new Set([
  ...Object.keys({ ...arpScenes, ...stopRaces, ...grantScenes, ...fencedWorkloads }),
  ...ofMirrors,
]).difference(
  new Set([
    'switching-pulled-cable',
    'switching-agent-fails',
    'switching-old-silence',
    'switching-stalled-fencer',
    'port-blocked-later',
    'half-switched',
    'late-grant',
    'no-volumes',
    'mirror-from-copy',
    'mirror-class-mirrored',
    'mirror-primary-disk-error',
    'mirror-leave-without-quorum',
    'mirror-split-brain',
    'mirror-waived-standby-dies',
  ]),
)
rare.add('large-pulled-cable').add('large-two-voters-die').add('mirror-port-closed')
const quick = scenes.keys().filter((name) => !rare.has(name.split('/')[0]!))

/** Each of these scenes in one mode. chain.long.ts runs all scenes in all modes. */
const chosen = [...Map.groupBy(quick, (name) => name.split('/')[0]).values()].map((names, seed): [string, number] => [
  names[seed % names.length]!,
  seed,
])

test.each(chosen)('%s has its result with seed %d', async (name, seed) => {
  expect((await simulate(seed, scenes.get(name)!)).failure).toBeUndefined()
})

test('a fault while the cluster stands in for the witness keeps the invariants', async () => {
  expect((await simulate(0, randomStandIn)).failure).toBeUndefined()
})

test('random faults keep the invariants, and a seed gives the same history again', async () => {
  const traces: string[][] = [[], []]
  for (const trace of traces)
    expect((await simulate(1, randomHistory, (line) => trace.push(line))).failure).toBeUndefined()
  expect(traces[1]).toEqual(traces[0]!)
})

test.each([
  [134, 'a server takes over by the router, and dies before its partner knows'],
  [385, "the leader reads the site log during the survivor's takeover"],
  [7070, 'a former primary kills its pod before the leader deletes it'],
  [7474, 'a Node turns Unknown after the repair'],
])('random seed %d keeps the invariants: %s', async (seed) => {
  expect((await simulate(seed, randomHistory)).failure).toBeUndefined()
})

test.each(mutations)('the source still has the text to mutate so that $name', async (mutation) => {
  for (const { file, from } of [mutation, mutation.also ?? mutation])
    expect((await Bun.file(join(root, file)).text()).split(from).length - 1).toBe(1)
  expect(scenes.has(mutation.scene)).toBe(true)
})
