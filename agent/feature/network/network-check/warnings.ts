import { defineWarning } from '../../../framework/warning.ts'

export const dhtUnreachable = defineWarning(
  {
    code: 'dht-unreachable',
    severity: 'warning',
    scope: 'node',
    causedBy: ['offline'],
    summary: 'No DHT node responds. Open links still work, but the node may not be found after an address change.',
    remedy: 'Run skein network check on the node. If its site has no UDP on purpose, start it with --dht none.',
  },
  () => ({
    text: 'no DHT node responds, so this node may not be found after an address change',
    remedy: 'run skein network check; if this site has no UDP on purpose, start the node with --dht none',
  }),
)

export const udpBlocked = defineWarning(
  {
    code: 'udp-blocked',
    severity: 'warning',
    scope: 'node',
    causedBy: ['offline'],
    summary: 'A public node responds over TCP, but no host responds over UDP. Traffic takes slower paths.',
    remedy: "Allow UDP in the firewalls of the node's site and of the public nodes.",
  },
  () => ({
    text: 'UDP is blocked, so traffic to other sites takes slower paths',
    remedy: 'allow UDP in the firewalls of this site and of the public nodes',
  }),
)
