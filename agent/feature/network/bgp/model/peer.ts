/** Checks a BGPPeer and a BFDProfile, each on its own. Throws InvalidField. */

import type { Fields } from '../../../../framework/fields/fields.ts'
import { contains, familyOfText, parseAddress, parseCidr } from '../../../../network/address/address.ts'
import { peerFields, profileFields } from './crds.ts'
import { annotatedNetworks, annotationField, hostAddress, maxUint32, refuse, seconds, specFields } from './fields.ts'
import { type BFDProfile, type BGPPeer, importAnnotation, type PeerSpec } from './kinds.ts'
import type { Bfd, PeerSettings } from './plan.ts'

/** A public route could capture the path to a node behind NAT, whose address can change at any time. */
const importable = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', 'fc00::/7']

/** Without what `passwordSecret` and `bfdProfile` refer to. */
export function readPeer(peer: BGPPeer): PeerSettings {
  const { spec = {} } = peer
  const fields = specFields(spec, peerFields)
  refuseUnsupported(spec)
  const address = hostAddress('spec.peerAddress', spec.peerAddress)
  const source = spec.sourceAddress ? hostAddress('spec.sourceAddress', spec.sourceAddress) : undefined
  if (source && familyOfText(source) !== familyOfText(address))
    refuse('spec.sourceAddress', 'expected an address of the same IP family as peerAddress')
  if (spec.routerID && (parseAddress(String(spec.routerID))?.length !== 4 || spec.routerID === '0.0.0.0'))
    refuse('spec.routerID', 'expected an IPv4 address other than 0.0.0.0')
  const secretNamespace = spec.passwordSecret?.namespace
  if (secretNamespace && secretNamespace !== peer.metadata?.namespace)
    refuse('spec.passwordSecret.namespace', "the Secret must be in the BGPPeer's namespace")
  return {
    address,
    source,
    port: fields.number('peerPort', 0, 65_535) || 179,
    ...asNumbersOf(fields, spec),
    ...timersOf(spec),
    routerId: spec.routerID || undefined,
    password: spec.password ? readPassword('spec.password', spec.password) : undefined,
    restartsGracefully: spec.enableGracefulRestart === true,
    isMultihop: spec.ebgpMultiHop === true,
    isDualStack: spec.dualStackAddressFamily === true,
    imports: importsOf(peer),
    nodeSelectors: spec.nodeSelectors,
  }
}

function refuseUnsupported(spec: PeerSpec): void {
  if (spec.vrf) refuse('spec.vrf', 'VRFs are not supported: connect to the router in the default VRF')
  if (spec.interface) refuse('spec.interface', 'unnumbered BGP is not supported: set peerAddress instead')
  if (spec.localASN) refuse('spec.localASN', 'this field is not supported: set myASN, which may differ between peers')
  if (spec.password && spec.passwordSecret?.name) refuse('spec.password', 'set either password or passwordSecret')
  if (spec.disableMP && spec.dualStackAddressFamily)
    refuse('spec.disableMP', 'set either disableMP or dualStackAddressFamily')
}

function asNumbersOf(fields: Fields, { peerASN, dynamicASN }: PeerSpec): Pick<PeerSettings, 'localAsn' | 'remoteAsn'> {
  const asn = (key: string) => fields.number(key, 1, maxUint32) ?? refuse(`spec.${key}`, 'an AS number is required')
  const localAsn = asn('myASN')
  if (!dynamicASN) return { localAsn, remoteAsn: asn('peerASN') }
  if (peerASN) refuse('spec.dynamicASN', 'set either peerASN or dynamicASN')
  if (dynamicASN !== 'internal' && dynamicASN !== 'external') refuse('spec.dynamicASN', 'expected internal or external')
  return { localAsn, remoteAsn: dynamicASN === 'internal' ? localAsn : 'external' }
}

function timersOf(spec: PeerSpec): Pick<PeerSettings, `${'hold' | 'keepalive' | 'connect'}Seconds`> {
  const keepaliveSeconds = seconds('spec.keepaliveTime', spec.keepaliveTime, 1)
  const holdSeconds = seconds('spec.holdTime', spec.holdTime, 3) ?? 3 * (keepaliveSeconds ?? 30)
  if (holdSeconds > 65_535) refuse('spec.keepaliveTime', 'expected at most 6h, unless holdTime is set')
  if (keepaliveSeconds && keepaliveSeconds >= holdSeconds) refuse('spec.keepaliveTime', 'expected less than holdTime')
  return { holdSeconds, keepaliveSeconds, connectSeconds: seconds('spec.connectTime', spec.connectTime, 1) ?? 2 }
}

function importsOf(peer: BGPPeer): string[] {
  const field = annotationField(importAnnotation)
  const networks = annotatedNetworks(peer, importAnnotation)
  for (const network of networks) {
    const { address, prefixLength } = parseCidr(network)
    if (!importable.map(parseCidr).some((range) => range.prefixLength <= prefixLength && contains(range, address)))
      refuse(field, `routes in ${network} could cut nodes off: name networks within ${importable.join(', ')}`)
  }
  if (networks.length > 0 && peer.spec?.ebgpMultiHop) refuse(field, 'routes cannot be imported from a multihop peer')
  return networks
}

/** The kernel limits the length. The password is the only text of users in BIRD's configuration, and must not end its string. */
export function readPassword(field: string, password: string): string {
  if (/^[ -~]{1,80}$/.test(password) && !/["\\]/.test(password)) return password
  return refuse(
    field,
    'expected a password of 1 to 80 ASCII characters, without double quotes, backslashes or line breaks',
  )
}

export function readProfile({ spec = {} }: BFDProfile): Bfd {
  const fields = specFields(spec, profileFields)
  if (spec.echoMode) refuse('spec.echoMode', 'echo mode is not supported: remove it, and shorten the intervals instead')
  return {
    receiveMs: fields.number('receiveInterval', 10, 60_000) ?? 300,
    transmitMs: fields.number('transmitInterval', 10, 60_000) ?? 300,
    multiplier: fields.number('detectMultiplier', 2, 255) ?? 3,
    isPassive: spec.passiveMode === true,
    hasMinimumTtl: spec.minimumTtl !== undefined,
  }
}

export const slowFailoverAdvice =
  'with graceful restart, a router may keep the routes of a dead node for 2 minutes although BFD has failed: use only one of the two'
