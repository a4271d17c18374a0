import { guardPort } from '../../../agent/network/ownership/agent-ports.ts'
import { separateServers } from '../../lab/faults/lan.ts'
import { cutOff, dead, everywhere } from '../status/expected.ts'
import { ports } from '../world/services.ts'
import type { World } from '../world/world.ts'
import { type ActiveFault, begin, type Rows } from './row.ts'

/** A server of the outside host refuses connections, as if it had stopped. */
async function refuse({ outside: { host } }: World, port: number): Promise<ActiveFault['repair']> {
  const rule = `tcp dport ${port} reject with tcp reset`
  await host.output(['nft', `table ip down { chain down { type filter hook input priority -10; ${rule}; }; }`])
  return () => host.output(['nft', 'delete table ip down'])
}

export const networkFaults: Rows = {
  'pulled-cable': async ({ primary }) => ({
    ...dead(primary),
    why: `node/${primary.name}`,
    advice: /check its power and its network/,
    repair: await begin((during) => primary.unplugged(during)),
  }),
  'cut-line': async ({ world, primary }) => ({
    ...cutOff(world.bound!.servers, world.peers),
    advice: /internet connection/,
    repair: await begin((during) => world.cutOff(primary.site, during)),
  }),
  'witness-down': async ({ world }) => ({
    ...everywhere(/^witness-unusable/),
    advice: /repair it/,
    repair: await begin((during) => world.bound!.withoutArbiter(during)),
  }),
  'guard-port-blocked': async ({ primary }) => ({
    ...everywhere(/^fencing-guard-unreachable/),
    advice: new RegExp(`allow UDP port ${guardPort}`),
    repair: await separateServers(primary.site.router, `udp dport ${guardPort}`),
  }),
  async 'ingress-port-taken'({ standby }) {
    await standby.powerOff()
    const script = "Bun.serve({ port: 80, fetch: () => new Response() }); console.log('listening')"
    const holder = Bun.spawn(standby.server.host.command([process.execPath, '-e', script]))
    await holder.stdout.getReader().read()
    await standby.boot()
    return {
      ...everywhere(`^ingress-port-taken: on ${standby.name}`),
      advice: /free the port/i,
      repair: async () => holder.kill('SIGKILL'),
    }
  },
  async 'backup-destination-down'({ world }) {
    const restart = await refuse(world, ports.s3)
    // Skein does not poll the destination, so the next snapshot finds the fault.
    const take = () => world.admin.run('skein backup take', undefined, 10_000)
    await take()
    return {
      ...everywhere(/^snapshot-upload-failed/),
      advice: /check the destination/i,
      repair: () => restart().then(take),
    }
  },
  async 'alert-destination-down'({ world }) {
    const { admin, outside } = world
    const restart = await refuse(world, ports.alerts)
    // Only a delivery finds the fault, and an alert would need a second fault.
    await admin.require(`skein notify add watchdog --heartbeat http://${outside.address}:${ports.alerts} --every 1m`)
    return {
      ...everywhere(/^alert-delivery-failed/),
      skipsAlert: true,
      advice: /check the receiver/i,
      repair: () => admin.require('skein notify remove watchdog').then(restart),
    }
  },
}
