/** Pebble, Let's Encrypt's ACME server for tests. */
import type { OutsideHost } from './outside-host.ts'

export interface AcmeOptions {
  /** Pebble's DNS server resolves every name to this address. */
  nodeAddress: string
  /** More of Pebble's configuration file. */
  settings?: object
  /** The share of valid nonces that Pebble rejects, so that clients have to retry. */
  rejectedNoncesPercent: number
}

/**
 * Starts Pebble and its DNS server, and returns the URL of the ACME directory. Writes `ca.crt`, which verifies the server, and
 * `pebble.crt`, which verifies the certificates that it issues.
 */
export async function serveAcme(outside: OutsideHost, options: AcmeOptions): Promise<string> {
  await outside.certify()
  const disabled = ['-defaultIPv6', '-http01', '-https01', '-tlsalpn01'].flatMap((flag) => [flag, ''])
  await outside.serve(8055, ['pebble-challtestsrv', '-defaultIPv4', options.nodeAddress, ...disabled])
  const pebble = {
    listenAddress: ':14000',
    managementListenAddress: ':15000',
    httpPort: 80,
    tlsPort: 443,
    certificate: outside.path('tls.crt'),
    privateKey: outside.path('tls.key'),
    ...options.settings,
  }
  const configuration = outside.write('pebble.json', JSON.stringify({ pebble }))
  await outside.serve(15000, ['pebble', '-strict', '-dnsserver', '127.0.0.1:8053', '-config', configuration], {
    PEBBLE_VA_NOSLEEP: '1',
    PEBBLE_WFE_NONCEREJECT: String(options.rejectedNoncesPercent),
  })
  const root = await outside.curl(
    '--fail',
    '--cacert',
    outside.path('ca.crt'),
    `https://${outside.address}:15000/roots/0`,
  )
  if (root.exitCode !== 0) throw new Error(`cannot get Pebble's root certificate: ${root.stderr}`)
  outside.write('pebble.crt', root.stdout)
  return `https://${outside.address}:14000/dir`
}
