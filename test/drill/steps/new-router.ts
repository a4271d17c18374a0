import type { Step } from '../contracts.ts'

/** A backup router takes over the protected site's gateway address. No server may leave the site, whatever else fails. */
export const step: Step = {
  needs: 'binding',
  async run({ admin, bound, round, log }, { random, hold }) {
    const { site, servers } = bound!
    const address = `02:00:00:00:${random.below(90) + 10}:${random.below(90) + 10}`
    log(`the router of ${site.name} gets the MAC address ${address}`)
    // The kernel then announces the new address, as a backup router does.
    await site.router.output(['sysctl', '-w', 'net.ipv4.conf.lan.arp_notify=1'])
    await site.router.output(['ip', 'link', 'set', 'lan', 'address', address])
    await hold().then(hold)
    const { stdout } = await admin.read(`kubectl get nodes -l skein.local/site,skein.local/site!=${site.name} -o name`)
    for (const { name } of servers)
      if (stdout.split('\n').includes(`node/${name}`)) round.wrongOutcomes.push(`${name} has left ${site.name}`)
  },
}
