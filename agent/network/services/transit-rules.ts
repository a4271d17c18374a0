import type { NodeFacts } from '../address/frontend.ts'
import { guestDevicePrefixes, vpnDeviceKinds } from '../netlink/device-names.ts'

/**
 * Keeps a host that forwards only for its pods from routing between other hosts.
 *
 * The chain runs after source NAT, so that it sees which connections any program translates: Services, Docker, libvirt or
 * a VPN's exit. There, only routed packets have an input device. Frames that cross a bridge have none, even where
 * br_netfilter shows them to these hooks. Packets that a tunnel has wrapped have one, but also the host's own address.
 */
export function transitDeclarations({ podCidr }: NodeFacts): string[] {
  const ownDevices = ['iif', 'oif'].flatMap((side) => [
    ...guestDevicePrefixes.map((prefix) => `meta ${side}name "${prefix}*" return`),
    ...vpnDeviceKinds.map((kind) => `meta ${side}kind "${kind}" return`),
  ])
  return [
    `chain refuse-transit { type filter hook postrouting priority srcnat + 10;
      meta iif 0 return
      ip saddr ${podCidr} return
      ip daddr ${podCidr} return
      ct status & (snat | dnat) != 0 return
      ct state untracked return
      fib saddr type local return
      ip saddr @pod-clients ip daddr @cluster-networks return
      ${ownDevices.join('\n')}
      counter drop
    }`,
    // Otherwise any neighbour could pass by using a pod's address.
    `chain refuse-false-pods { type filter hook forward priority filter - 3; ip saddr ${podCidr} iifname != "veth*" drop; }`,
  ]
}
