import { eachOrCommas, flag, flagGroup, listFlag, refuse, resolvedPath } from '../framework/flags.ts'
import { formatAddress, parseAddress } from './address/address.ts'
import { isAssignable } from './address/private.ts'

export const networkFlags = flagGroup({
  /** In canonical form. */
  nodeIps: listFlag('--node-ip <address...>', {
    help: 'addresses of this server at which LoadBalancer Services and Ingresses are served',
    isRemote: true,
    defaultHelp: 'detected',
    parse: eachOrCommas((text, flag) => {
      const address = parseAddress(text.trim())
      return address !== undefined && isAssignable(address)
        ? formatAddress(address)
        : refuse(flag, text, 'an address of this server such as 192.168.1.20, without a port')
    }),
  }),
  resolvConf: flag('--resolv-conf <file>', {
    help: 'resolver file for pods and for the upstream servers of the cluster DNS',
    defaultHelp: "the host's",
    parse: resolvedPath,
  }),
  encrypt: flag('--encrypt <when>', {
    help: 'when to encrypt pod traffic to and from this node: auto (outside private networks) or always',
    isRemote: true,
    defaultHelp: 'auto',
    parse: (text, flag) => (text === 'auto' || text === 'always' ? text : refuse(flag, text, 'auto or always')),
  }),
  hostIp: flag('--host-ip <which>', {
    help: "the Node's first address and its pods' hostIP: overlay, lan (if all nodes share one network), or auto (in a new cluster, lan for the first address only)",
    isRemote: true,
    default: 'auto',
    parse: (text, flag) =>
      text === 'auto' || text === 'overlay' || text === 'lan' ? text : refuse(flag, text, 'auto, overlay or lan'),
  }),
})
