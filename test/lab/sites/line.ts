import type { Host } from '../host.ts'

/** The router drops all packets to and from its uplink. It still answers ARP on its LAN. */
export async function cutLine(router: Host): Promise<void> {
  const chain = 'type filter hook forward priority -10; iifname "wan" drop; oifname "wan" drop;'
  await router.output(['nft', `table inet cut { chain cut { ${chain} }; }`])
}

export async function restoreLine(router: Host): Promise<void> {
  await router.output(['nft', 'delete table inet cut'])
}
