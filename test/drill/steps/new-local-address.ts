import type { Step } from '../contracts.ts'

/** DHCP gives a running server another address. Its Node must follow, because programs give out the Node's first address. */
export const step: Step = {
  needs: 'namespace-hosts',
  async run(world, { random }) {
    return world.withMachine(random, world.present, async (machine) => {
      const former = machine.address
      machine.hostNumber = machine.site.nextHostNumber()
      world.log(`${machine.name} gets the address ${machine.address}`)
      await (await world.lab.segment()).readdress(machine.server.host, machine.site.number, machine.hostNumber)
      const hasFollowed = async () => {
        if (machine.isGone) return true
        const { ok, stdout } = await world.admin.read(
          `kubectl get node/${machine.name} --ignore-not-found -o jsonpath={.status.addresses[*].address}`,
        )
        return ok && !stdout.split(' ').includes(former)
      }
      world.tasks.set(`wait until the Node ${machine.name} no longer lists ${former}`, [hasFollowed])
    })
  },
}
