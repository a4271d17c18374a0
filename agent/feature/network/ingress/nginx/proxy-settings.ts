/** The ConfigMap keys that apply to the whole proxy. */
import { count, flag, list } from '../model/annotation-reader.ts'
import { checkedName, checkedNumber, ValidationError } from '../model/checks.ts'
import type { ProxySettings } from '../model/proxy-settings.ts'
import { expectedDestinations, isDestination } from '../model/setting-names.ts'
import type { Reading } from './reading.ts'
import { ranges, sizeBytes } from './values.ts'

/** @param isOwn the ConfigMap is in kube-system, which only administrators can write to */
export function proxySettings(from: Reading, isOwn: boolean): ProxySettings {
  const requestHead = from.read('large-client-header-buffers', (text) => {
    const [number = '', size = ''] = text.split(/\s+/)
    return count(number) * sizeBytes(size)
  })
  return {
    trusted: trusted(from),
    logsRequests: from.read('disable-access-log', flag) === false,
    headBytes: Math.max(requestHead ?? 0, from.read('proxy-buffer-size', sizeBytes) ?? 0),
    maxConnections: from.read('max-worker-connections', (text) => checkedNumber(count(text), 0, 500_000)),
    needsTls13: from.read('ssl-protocols', (text) => {
      const versions = text.split(/\s+/)
      if (!versions.every((version) => /^TLSv1\.[23]$/.test(version)))
        throw new ValidationError('only TLSv1.2 and TLSv1.3 are supported')
      return !versions.includes('TLSv1.2')
    }),
    headerSpellings: from.read('header-spellings', (text) => list(text).map(checkedName)),
    allowedDestinations: isOwn ? from.read('allowed-destinations', destinations) : undefined,
  }
}

function destinations(text: string): string[] {
  if (list(text).every(isDestination)) return list(text)
  throw new ValidationError(expectedDestinations)
}

function trusted(from: Reading): ProxySettings['trusted'] {
  const [forwardsOrigin, readsAddress, usesProxyProtocol, keepsChain] = [
    'use-forwarded-headers',
    'enable-real-ip',
    'use-proxy-protocol',
    'compute-full-forwarded-for',
  ].map((key) => from.read(key, flag))
  const header = from.read('forwarded-for-header', checkedName) ?? 'x-forwarded-for'
  const given = from.has('proxy-real-ip-cidr') ? from.read('proxy-real-ip-cidr', ranges) : ['0.0.0.0/0', '::/0']
  if (!given || !(forwardsOrigin || readsAddress || usesProxyProtocol)) return undefined
  // Behind a TCP load balancer the header is the client's own.
  return {
    ranges: given,
    addressHeader: usesProxyProtocol ? undefined : header,
    forwardsOrigin,
    keepsChain: forwardsOrigin && keepsChain,
    usesProxyProtocol,
  }
}
