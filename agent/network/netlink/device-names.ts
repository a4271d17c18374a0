/** An instance's devices. The kernel takes names of at most 15 characters. */
const deviceName = (prefix: string, instance: string): string => `${prefix}-${instance.slice(0, 10)}`

/** The TUN device of the encrypted tunnel. */
export const tunnelName = (instance: string): string => deviceName('skt', instance)

/** Where packets go that the kernel wraps in VXLAN. */
export const vxlanName = (instance: string): string => deviceName('skx', instance)

/** The host side of a probe's veth pair. */
export const probeName = (instance: string, end: 'client' | 'target'): string =>
  `vethsk${end[0]}${instance.slice(0, 8)}`

/** The two ends of the veth pair that the route to the IPv6 Service range leads to. */
export const serviceDeviceNames = (instance: string): [string, string] => [
  `vethsks${instance.slice(0, 8)}`,
  `vethskz${instance.slice(0, 8)}`,
]

/** Whether any Skein instance created this device. Such a device leads only into the overlay network. */
export const isSkeinDevice = (name: string): boolean =>
  [tunnelName(''), vxlanName('')].some((one) => name.startsWith(one))

/** Devices of containers by their usual names. Nobody reaches the node there, so one that is not in here does no harm. */
const containerDevices = /^(lo|cni|veth|bwp|docker|br-|virbr|flannel|cali|kube)/

/** How the devices of containers and virtual machines begin. Docker names the bridge of a network `br-` and its ID. */
export const guestDevicePrefixes: readonly string[] = [
  ...['veth', 'docker', 'podman', 'cni', 'virbr', 'lxcbr', 'lxdbr', 'incusbr'],
  ...[...'0123456789abcdef'].map((digit) => `br-${digit}`),
]

/** The kinds of the devices that VPNs create. */
export const vpnDeviceKinds: readonly string[] = ['wireguard', 'tun', 'ovpn', 'ovpn-dco', 'xfrm', 'vti', 'vti6']

/** A device that comes and goes with pods, or is the mesh's own. */
export function isPodLink(name: string): boolean {
  return containerDevices.test(name) || isSkeinDevice(name)
}
