import { printableName } from '../../../../mesh/logger/printable.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { readSecretLine, readSecretText } from '../../../framework/command/secret-file.ts'
import { tableText } from '../../../framework/command/table-text.ts'
import {
  type CommandContext,
  CommandError,
  type CommandGroup,
  type Subcommand,
  usageStatus,
} from '../../../framework/command.ts'
import { dnsProviders } from './dns/provider.ts'
import {
  addIssuerCall,
  addRestrictedIssuerCall,
  allowDomainCall,
  listCertificatesCall,
  type NewIssuer,
  removeIssuerCall,
  trustCall,
} from './rpc.ts'
import { type CertificateListing, issuerName, knownServers, type Trust } from './shared/listing.ts'

interface IssuerFlags extends RunningNodeFlags {
  server?: string
  email?: string
  agreeTerms?: boolean
  domains?: string
  caFile?: string
  profile?: string
  eabId?: string
  eabKeyFile?: string
  namespaces?: string
  dns?: string
  dnsServer?: string
  dnsKeyFile?: string
  dnsCheckServers?: string
}

const defaultIssuer = 'default'
const caChangedText =
  'the CA certificate lists its domains, so it has changed: install the new one on client devices; see skein certificate trust'

const list: Subcommand<RunningNodeFlags> = {
  name: 'list',
  summary: 'list the issued certificates and the ACME issuers',
  examples: { 'skein certificate list': 'Show the host names, issuer and expiry date of each certificate.' },
  async run(flags, _args, context) {
    const listing = await askNode(flags, listCertificatesCall)
    return print(context, listing, listingText(listing))
  },
}

const trust: Subcommand<RunningNodeFlags> = {
  name: 'trust',
  summary: "print the certificate of the cluster's own CA for sites",
  description: 'On a terminal, the output also explains how to install the certificate on computers and phones.',
  examples: {
    'skein certificate trust > skein-sites.crt': 'Save the CA certificate, to install it on client devices.',
  },
  async run(flags, _args, context) {
    const ca = await askNode(flags, trustCall)
    // A file gets only the certificate, because some systems reject text around it.
    return print(context, ca, context.isTerminal ? `${ca.certificate}\n${trustText(ca)}` : ca.certificate.trimEnd())
  },
}

const addDomain: Subcommand<RunningNodeFlags> = {
  name: 'add-domain',
  summary: "allow the cluster's own CA to sign certificates for a domain",
  description: 'The CA certificate lists its domains, so client devices need the new CA certificate afterwards.',
  examples: { 'skein certificate add-domain intranet.example.org': 'Allow this domain and its subdomains.' },
  declare(command) {
    command.argument('<domain>', 'domain such as intranet.example.org')
  },
  async run(flags, [name = ''], context) {
    return print(context, await askNode(flags, allowDomainCall, { name, isAllowed: true }), caChangedText)
  },
}

const removeDomain: Subcommand<RunningNodeFlags> = {
  name: 'remove-domain',
  summary: "remove a domain from the cluster's own CA",
  description: addDomain.description,
  examples: { 'skein certificate remove-domain intranet.example.org': 'Stop signing certificates for this domain.' },
  declare(command) {
    command.argument('<domain>', 'a domain that skein certificate add-domain has added')
  },
  async run(flags, [name = ''], context) {
    return print(context, await askNode(flags, allowDomainCall, { name, isAllowed: false }), caChangedText)
  },
}

const addIssuer: Subcommand<IssuerFlags> = {
  name: 'add-issuer',
  summary: "add an ACME issuer, such as Let's Encrypt",
  description: 'The ACME account is registered at once, so a wrong setting is reported by this command.',
  examples: {
    'skein certificate add-issuer --server letsencrypt --email ops@example.org --agree-terms':
      "Get certificates for public host names from Let's Encrypt.",
    'skein certificate add-issuer office --server https://ca.office.lan/acme/directory --domains office.lan':
      'Use a private ACME server for one domain.',
  },
  declare(command) {
    command
      .argument('[name]', `name of the issuer (default: ${defaultIssuer})`)
      .option('--server <url>', "letsencrypt, letsencrypt-staging, or the URL of an ACME server's directory (required)")
      .option('--agree-terms', "accept the CA's terms of service")
      .option('--email <address>', 'contact address for the ACME account')
      .option(
        '--domains <domains>',
        'use the issuer only for these domains, separated by commas (default: all public names)',
      )
      .option(
        '--ca-file <file>',
        "CA certificate for the ACME server, if a public CA did not sign the server's certificate",
      )
      .option('--namespaces <names>', 'namespaces that may use the issuer, separated by commas, or * (default: all)')
      .option(
        '--dns <provider>',
        `use DNS-01 with one of ${dnsProviders.join(', ')}; requires --domains and --namespaces`,
      )
      .option('--dns-server <address>', "HOST[:PORT] of the zone's primary server, or the URL of acme-dns")
      .option('--dns-key-file <file>', 'file that contains the TSIG key, the acme-dns accounts or the Cloudflare token')
      .option(
        '--dns-check-servers <addresses>',
        "wait until these servers have the record (default: the zone's name servers)",
      )
      .option('--profile <name>', "ACME profile of the certificates, such as tlsserver (default: the server's choice)")
      .option('--eab-id <id>', 'key ID for external account binding')
      .option('--eab-key-file <file>', 'file that contains the HMAC key for external account binding')
  },
  async run(flags, [name = defaultIssuer], context) {
    const issuer = await issuerOf(name, flags)
    await askNode(flags, issuer.dns || issuer.namespaces ? addRestrictedIssuerCall : addIssuerCall, issuer)
    return print(context, { name, server: issuer.server }, `the issuer ${name} has an account with ${issuer.server}`)
  },
}

const removeIssuer: Subcommand<RunningNodeFlags> = {
  name: 'remove-issuer',
  summary: 'remove an ACME issuer',
  examples: { 'skein certificate remove-issuer office': 'Stop getting and renewing certificates from this issuer.' },
  declare(command) {
    command.argument('[name]', `name of the issuer (default: ${defaultIssuer})`)
  },
  async run(flags, [name = defaultIssuer], context) {
    await askNode(flags, removeIssuerCall, { name })
    return print(context, { name }, `removed the issuer ${name}; it no longer renews certificates`)
  },
}

export const command: CommandGroup = {
  declare: declareDataDirectory,
  subcommands: [list, trust, addDomain, removeDomain, addIssuer, removeIssuer],
}

function print(context: CommandContext, value: object, text: string): number {
  context.print(context.output === 'json' ? JSON.stringify(value) : text)
  return 0
}

async function issuerOf(
  name: string,
  {
    server,
    email,
    agreeTerms = false,
    domains,
    caFile,
    profile,
    eabId,
    eabKeyFile,
    namespaces,
    dns,
    dnsServer,
    dnsKeyFile,
    dnsCheckServers,
  }: IssuerFlags,
): Promise<NewIssuer> {
  if (!server)
    throw new CommandError('specify the ACME server: --server letsencrypt, or the URL of its directory', usageStatus)
  if (!eabId !== !eabKeyFile) throw new CommandError('--eab-id and --eab-key-file must be given together', usageStatus)
  if (
    (dns ?? dnsServer ?? dnsKeyFile ?? dnsCheckServers) !== undefined &&
    !(dns && dnsKeyFile && domains && namespaces)
  )
    throw new CommandError('DNS-01 requires --dns, --dns-key-file, --domains and --namespaces', usageStatus)
  if (namespaces?.trim() === '')
    throw new CommandError("--namespaces is empty: list namespaces, or give '*'", usageStatus)
  const read = async (flag: string, file: string): Promise<string> => (await readSecretText(file, flag)).trim()
  return {
    name,
    email,
    profile,
    agreesToTerms: agreeTerms,
    server: knownServers.get(server) ?? server,
    domains: domains?.split(',') ?? [],
    namespaces: namespaces?.split(','),
    dns: dns
      ? {
          provider: dns,
          server: dnsServer,
          key: await read('--dns-key-file', dnsKeyFile!),
          checkServers: dnsCheckServers?.match(/[^\s,]+/g) ?? [],
        }
      : undefined,
    caPem: caFile === undefined ? undefined : await read('--ca-file', caFile),
    binding:
      eabId && eabKeyFile ? { id: eabId, key: (await readSecretLine(eabKeyFile, '--eab-key-file')).trim() } : undefined,
  }
}

function listingText({ issuers, certificates }: CertificateListing): string {
  // Tenants write these Secrets, and a terminal obeys control characters.
  const rows = certificates.map(({ secret, names, signer, issuer, ends }) =>
    [secret, issuerName(issuers, signer, issuer), ends.slice(0, 10), names.join(', ')].map(printableName),
  )
  return [
    rows.length === 0 ? 'no certificate was issued yet' : tableText(['SECRET', 'ISSUER', 'EXPIRES', 'NAMES'], rows),
    ...issuers.map(
      ({ name, server, domains, namespaces, dns }) =>
        `issuer ${name}: ${server}, for ${domains.join(', ') || 'every public name'}` +
        (namespaces ? `, in the namespaces ${namespaces.join(', ')}` : '') +
        (dns ? `, with DNS-01 by ${dns}` : ''),
    ),
  ].join('\n')
}

function trustText({ domains }: Trust): string {
  return `This is the CA certificate for this cluster's sites. It is valid for names under ${domains.join(', ')}.
Save it with

  skein certificate trust > skein-sites.crt

and install that file on each device that opens the sites:

  Debian, Ubuntu   sudo cp skein-sites.crt /usr/local/share/ca-certificates/ && sudo update-ca-certificates
  Fedora, Arch     sudo trust anchor skein-sites.crt
  macOS            sudo security add-trusted-cert -d -k /Library/Keychains/System.keychain skein-sites.crt
  Windows          certutil -addstore Root skein-sites.crt   (as administrator)
  Firefox, Chrome  on Linux they have their own trust stores: Settings, Certificates, Authorities, Import
  Android          Settings, Security, Install a certificate, CA certificate
  iOS              open the file and install the profile; then Settings, General, About, Certificate Trust Settings
  curl             curl --cacert skein-sites.crt https://...`
}
