/** Who the client is and what it requested, also behind other proxies. */
import type { ProxySettings } from '../model/proxy-settings.ts'
import { findOddNames, removeOtherSpellings } from './other-spellings.ts'
import { type Lines, word } from './syntax.ts'

/** How many trusted proxies in a row are followed. */
const maxHops = 6

/** The request's forwarding headers come from a trusted HTTP proxy, or from this proxy's own subrequest. */
export const isVouchedFor = '{ var(txn.vouched) -m found }'

const ownHeaders = ['x-real-ip', ...['for', 'host', 'proto', 'port'].map((name) => `x-forwarded-${name}`)]

/** A proxy in the pod would delete the headers that the client lists in Connection, also those that are set here. */
const connectionRules = [
  'acl upgrades req.hdr(connection) -i -m str upgrade',
  'http-request set-header connection Upgrade if upgrades',
  'http-request del-header connection unless upgrades',
]

/**
 * Pods trust these headers, so only a trusted proxy's values are kept.
 * @param isTrusted the condition that the current source address is a trusted proxy
 */
export function forwardingRules(port: number, scheme: string, { trusted }: ProxySettings, isTrusted: string): Lines {
  const behind = '{ var(txn.proxy) -m found }'
  const take = (name: string, pattern: string, action: string) =>
    `http-request ${action} %[req.hdr(x-forwarded-${name},1),lower] if ${behind} { req.hdr(x-forwarded-${name},1) -i -m reg ${word(pattern)} }`
  // The client is the last address in the list that is not a trusted proxy. Anything before it is the client's own text.
  const hops = Array.from({ length: trusted?.addressHeader ? maxHops : 0 }, (_, hop) => {
    const address = `req.hdr_ip(${word(trusted!.addressHeader!)},-${hop + 1})`
    return [
      `http-request set-var(txn.hop) int(${hop}) if ${hop === 0 ? behind : `{ var(txn.hop) -m int ${hop - 1} }`} ${isTrusted} { ${address} -m found }`,
      `http-request set-src ${address} if { var(txn.hop) -m int ${hop} }`,
    ]
  })
  const origin = [
    `http-request set-var(txn.port) str(${port})`,
    take('proto', '^https?$', 'set-var-fmt(txn.scheme)'),
    take('port', '^\\d{1,5}$', 'set-var-fmt(txn.port)'),
    'http-request set-var(txn.forwarded) req.fhdr(host)',
    take('host', '^[\\w.:-]+$', 'set-var-fmt(txn.forwarded)'),
  ]
  return [
    `http-request set-var(txn.scheme) str(${scheme})`,
    'http-request set-var(txn.chain) req.fhdr(x-forwarded-for)',
    trusted && `http-request set-var(txn.proxy) src if ${isTrusted} !{ so_name -m str self }`,
    // A load balancer that terminates TLS names its own port in the PROXY header.
    trusted?.usesProxyProtocol && 'http-request set-var(txn.scheme) str(https) if { fc_rcvd_proxy } { dst_port 443 }',
    ...hops.flat(),
    ...(trusted?.forwardsOrigin ? origin : []),
    `http-request set-var(txn.vouched) bool(1) if { so_name -m str self }${trusted?.forwardsOrigin ? ` || ${behind}` : ''}`,
    ...connectionRules,
    findOddNames,
    ...removeOtherSpellings(ownHeaders),
    'http-request del-header forwarded',
    'http-request set-header x-forwarded-for %[src]',
    trusted?.keepsChain &&
      `http-request set-header x-forwarded-for %[var(txn.chain)],\\ %[var(txn.proxy)] if ${behind} { var(txn.chain) -m found }`,
    'http-request set-header x-real-ip %[src]',
    `http-request set-header x-forwarded-host %[${trusted?.forwardsOrigin ? 'var(txn.forwarded)' : 'req.fhdr(host)'}]`,
    'http-request set-header x-forwarded-proto %[var(txn.scheme)]',
    `http-request set-header x-forwarded-port ${trusted?.forwardsOrigin ? '%[var(txn.port)]' : port}`,
  ]
}
