/** Faults of a site's local network. They are made on its switch, so a server's power cut does not repair them. */
import type { Host } from '../host.ts'

/** Ends a fault. Call it once. */
export type Repair = () => Promise<unknown>

/** A server's port of the bridge `lan` on its site's router. `NatLab` names it hostLAST. */
export interface SwitchPort {
  router: Host
  name: string
}

let tables = 0

async function drop(router: Host, family: 'bridge' | 'inet', hook: string, matches: string[]): Promise<Repair> {
  const table = `${family} lan-fault${++tables}`
  const rules = matches.map((match) => `${match} drop;`).join(' ')
  await router.output(['nft', `table ${table} { chain fault { type filter hook ${hook} priority -10; ${rules} }; }`])
  return () => router.output(['nft', `delete table ${table}`])
}

/** With all ports of a site, this switches the switch off. */
export async function pullCables(...ports: SwitchPort[]): Promise<Repair> {
  const set = (state: string): Promise<unknown> =>
    Promise.all(ports.map(({ router, name }) => router.output(['ip', 'link', 'set', name, state])))
  await set('down')
  return () => set('up')
}

/** Only the server's ARP frames enter the network. */
export function passOnlyArp({ router, name }: SwitchPort): Promise<Repair> {
  return drop(router, 'bridge', 'prerouting', [`iifname "${name}" ether type != arp`])
}

/** The servers reach the router, but not each other. With an nftables expression, only the matching frames are dropped. */
export function separateServers(router: Host, match = ''): Promise<Repair> {
  return drop(router, 'bridge', 'forward', [match])
}

/** The server reaches nothing, but gets an ARP reply for every address, as behind a Wi-Fi bridge whose radio has failed. */
export async function isolateBehindArpProxy({ router, name }: SwitchPort): Promise<Repair> {
  const ip = (...words: string[]): Promise<string> => router.output(['ip', '-json', 'link', ...words])
  // The bridge may have borrowed this port's MAC address, and would change it when the port leaves.
  await ip('set', 'lan', 'address', JSON.parse(await ip('show', 'lan'))[0].address)
  const settings = [`conf.${name}.proxy_arp=1`, `conf.${name}.rp_filter=2`, `neigh.${name}.proxy_delay=0`]
  await router.output(['sysctl', '-qw', ...settings.map((setting) => `net.ipv4.${setting}`)])
  // Reverse path filtering refuses ARP requests on an interface without an address.
  await router.output(['ip', 'address', 'replace', '192.0.2.1/32', 'dev', name])
  const pass = await drop(router, 'inet', 'prerouting', [`iifname "${name}"`])
  await ip('set', name, 'nomaster')
  return async () => {
    await ip('set', name, 'master', 'lan')
    await router.output(['ip', '-4', 'address', 'flush', 'dev', name])
    await pass()
  }
}
