import { type Address, contains, parseCidr } from './address.ts'

/** RFC 1918, RFC 6598 (carriers and overlays), link-local, loopback; and the same of IPv6. */
const privateNetworks = [
  '10.0.0.0/8',
  '172.16.0.0/12',
  '192.168.0.0/16',
  '100.64.0.0/10',
  '169.254.0.0/16',
  '127.0.0.0/8',
  'fc00::/7',
  'fe80::/10',
  '::1/128',
].map(parseCidr)

/** Whether the address means something inside one private network only, so that nobody on the internet sends from it. */
export const isPrivate = (address: Address): boolean => privateNetworks.some((network) => contains(network, address))

const notForHosts = ['0.0.0.0/8', '127.0.0.0/8', '224.0.0.0/3', '::/8', 'fe80::/10', 'ff00::/8'].map(parseCidr)

/** Whether a host can be given the address for others to reach it there. */
export const isAssignable = (address: Address): boolean => !notForHosts.some((network) => contains(network, address))
