import { flag, flagGroup, refuse, resolvedPath } from '../../../framework/flags.ts'
import { addressAt, formatCidr, parseAddress, parseCidr } from '../../../network/address/address.ts'
import { isPrivate } from '../../../network/address/private.ts'

function parseStorageNetwork(text: string, flag: string): string {
  const [, address = '', length] = /^(.+)\/(\d\d?)$/.exec(text) ?? []
  const cidr = parseAddress(address)?.length === 4 && Number(length) < 32 ? parseCidr(text) : undefined
  const isPrivateNetwork =
    cidr && isPrivate(cidr.address) && isPrivate(addressAt(cidr, (1n << BigInt(32 - cidr.prefixLength)) - 1n))
  return isPrivateNetwork ? formatCidr(cidr) : refuse(flag, text, 'a private IPv4 network such as 192.168.50.0/24')
}

export const volumeFlags = flagGroup({
  replicaDirectory: flag('--replica-dir <directory>', {
    help: "directory on a second disk for this server's replicated volumes",
    defaultHelp: 'in the data directory',
    parse: resolvedPath,
  }),
  storageNetwork: flag('--storage-network <cidr>', {
    help: 'network that carries the mirrors and copies of volumes between the servers of a site',
    isRemote: true,
    defaultHelp: "the servers' first shared network",
    parse: parseStorageNetwork,
  }),
})
