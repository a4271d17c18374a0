/** Definitions of the BGP kinds, for clusters without MetalLB's own. Unsupported fields are listed, so that they are refused and not pruned. */
import { bgpAdvertisementsRef, crdSchema } from '../../load-balancer/light-index.ts'
import { communitiesRef, peersRef, profilesRef } from './kinds.ts'

const { advertisementScope, conditions, count, definitionOf, list, object, selector, text } = crdSchema
const string = (description: string) => ({ ...text, description })
const integer = (description: string) => ({ ...count, description })
const boolean = (description: string) => ({ type: 'boolean', description })

export const peerFields = {
  myASN: integer('The AS number of the nodes.'),
  peerASN: integer("The router's AS number."),
  dynamicASN: string('Replaces peerASN: internal accepts only myASN, and external accepts any other number.'),
  localASN: integer('Not supported.'),
  peerAddress: string("The router's IP address."),
  interface: string('Not supported.'),
  sourceAddress: string("The node's address for the session."),
  peerPort: integer("The router's TCP port; default: 179."),
  holdTime: string('The session ends after this long without a message; default: 90s.'),
  keepaliveTime: string('The interval of keepalive messages; default: a third of holdTime.'),
  connectTime: string('The pause between connection attempts; default: 2s.'),
  routerID: string("Default: the node's IPv4 address."),
  nodeSelectors: list(selector, 'Nodes that connect to the router; default: all.'),
  password: string('The TCP MD5 password. Prefer passwordSecret.'),
  passwordSecret: object({ name: string('A Secret with the key password.'), namespace: text }),
  bfdProfile: string('Enables BFD with this BFDProfile.'),
  enableGracefulRestart: boolean('Asks the router to keep the routes while the BGP daemon restarts.'),
  ebgpMultiHop: boolean("The router is outside the nodes' own networks."),
  vrf: string('Not supported.'),
  disableMP: boolean("Announces only addresses of the session's IP family, which is the default."),
  dualStackAddressFamily: boolean('Announces IPv4 and IPv6 addresses over this session.'),
}

export const advertisementFields = {
  ...advertisementScope,
  aggregationLength: integer('The length of the announced IPv4 prefixes; default: 32.'),
  aggregationLengthV6: integer('The length of the announced IPv6 prefixes; default: 128.'),
  localPref: integer('The local preference, which only iBGP peers receive.'),
  communities: list(text, 'Values such as 64512:100 or large:64512:1:2, or names from a Community.'),
  peers: list(text, 'Names of the BGPPeers that get the routes; default: all.'),
}

export const profileFields = {
  receiveInterval: integer('In milliseconds; default: 300.'),
  transmitInterval: integer('In milliseconds; default: 300.'),
  detectMultiplier: integer('The session fails after this many lost packets; default: 3.'),
  echoInterval: integer('Unused, because echo mode is not supported.'),
  echoMode: boolean('Not supported.'),
  passiveMode: boolean('Waits for the first packet of the router.'),
  minimumTtl: integer('Not supported for multihop sessions. Other sessions always require 255.'),
}

const schemaOf = (fields: Parameters<typeof object>[0]) =>
  object({ spec: object(fields), status: object({ conditions }) })
const accepted = { Accepted: '.status.conditions[0].status' }

const peerCrd = definitionOf(peersRef, schemaOf(peerFields), {
  Address: '.spec.peerAddress',
  ASN: '.spec.peerASN',
  ...accepted,
  Sessions: '.status.conditions[1].message',
})
// The fields of the older version are a subset, so it needs no conversion.
peerCrd.spec.versions.push({ ...peerCrd.spec.versions[0]!, name: 'v1beta1', storage: false })

export const revision = 1

export const crds = [
  definitionOf(profilesRef, schemaOf(profileFields), accepted),
  definitionOf(communitiesRef, schemaOf({ communities: list(object({ name: text, value: text })) }), accepted),
  definitionOf(bgpAdvertisementsRef, schemaOf(advertisementFields), {
    IPAddressPools: '.spec.ipAddressPools',
    Peers: '.spec.peers',
    ...accepted,
  }),
  peerCrd,
]
