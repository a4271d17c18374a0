import { hangAgent, hangContainerd, starveAgent } from '../../lab/faults/server.ts'
import { WrongClock } from '../../lab/wrong-clock.ts'
import { agentHangs, cutOff, dead, diskFailed, everywhere } from '../status/expected.ts'
import { powerCycle } from '../status/remedy.ts'
import type { Machine } from '../world/machine.ts'
import { type ActiveFault, begin, type Rows } from './row.ts'

async function powerOff(machine: Machine): Promise<ActiveFault> {
  await machine.powerOff()
  return { ...dead(machine), why: `node/${machine.name}`, repair: () => machine.boot() }
}

export const serverFaults: Rows = {
  'dead-primary': ({ primary }) => powerOff(primary),
  'dead-standby': ({ standby }) => powerOff(standby),
  'hung-agent': async ({ primary }) => ({ ...agentHangs(primary), repair: await hangAgent(primary.server) }),
  async 'office-off'({ world: { peers, bound } }) {
    const office = peers[0]!
    await office.powerOff()
    // The shop cannot tell this from a failure of its own line.
    return { ...cutOff(bound!.servers, peers), advice: new RegExp(`check ${office.name}`), repair: () => office.boot() }
  },
  async 'cordoned-standby'({ world: { admin }, standby }) {
    await admin.require(`kubectl cordon ${standby.name}`)
    return {
      seenFrom: () => ({ cause: new RegExp(`^standby-gap: .*${standby.name} is cordoned`), isRisk: true }),
      skipsAlert: true,
      why: `node/${standby.name}`,
      advice: /kubectl uncordon/,
      repair: () => admin.require(`kubectl uncordon ${standby.name}`),
    }
  },
  'hung-containerd': async ({ standby }) => ({
    ...everywhere(`on ${standby.name}: .*(containerd|runtime)`),
    // The agent restarts containerd before an alert is due.
    skipsAlert: true,
    why: `node/${standby.name}`,
    repair: await hangContainerd(standby.server),
  }),
  async 'starved-cpu'({ world, standby }) {
    world.wasStarved = true
    return {
      ...everywhere(`^cpu-starved: on ${standby.name}`, standby),
      why: `node/${standby.name}`,
      advice: /CPU quota/,
      repair: starveAgent(standby.server),
    }
  },
  async 'wrong-clock'({ standby }) {
    const clock = new WrongClock(standby.server.directory)
    await clock.set('+2h')
    standby.server.env = clock.env
    await standby.restartAgent('SIGTERM')
    return {
      ...everywhere(`^clock-skew: on ${standby.name}`),
      why: `node/${standby.name}`,
      advice: /correct the clock/,
      repair() {
        standby.server.env = {}
        return clock.set('+0')
      },
    }
  },
  async 'failed-disk'({ primary }) {
    primary.server.disk!.shutDown()
    return {
      ...diskFailed(primary),
      why: `node/${primary.name}`,
      advice: /disk|dmesg/,
      repair: () => powerCycle(primary),
    }
  },
  'full-disk': async ({ standby }) => ({
    ...everywhere(`the disk of ${standby.name} is nearly full`),
    why: `node/${standby.name}`,
    advice: /free some space/,
    repair: await begin((during) => standby.withFullDisk(during)),
  }),
}
