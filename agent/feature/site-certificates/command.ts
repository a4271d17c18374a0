import { readFile } from 'node:fs/promises'
import { choice } from '../../framework/command/choice.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../framework/command/running-node.ts'
import { tableText } from '../../framework/command/table-text.ts'
import { CommandError, type CommandModule, usageStatus } from '../../framework/command.ts'
import type { CertificateListing, NewIssuer, Trust } from './rpc.ts'

interface CertificateFlags extends RunningNodeFlags {
  server?: string
  email?: string
  agreeTerms?: boolean
  domains?: string
  caFile?: string
  eabId?: string
  eabKeyFile?: string
}

const issuerFlags = ['server', 'email', 'agreeTerms', 'domains', 'caFile', 'eabId', 'eabKeyFile'] as const

const knownServers = new Map([
  ['letsencrypt', 'https://acme-v02.api.letsencrypt.org/directory'],
  ['letsencrypt-staging', 'https://acme-staging-v02.api.letsencrypt.org/directory'],
])

export const command: CommandModule<CertificateFlags> = {
  declare(command) {
    command
      .addArgument(choice('action', ['list', 'trust', 'allow', 'disallow', 'add-issuer', 'remove-issuer']))
      .argument(
        '[name]',
        "allow, disallow: a domain for the cluster's own authority; else the issuer (default: default)",
      )
      .option(
        '--server <url>',
        "add-issuer: letsencrypt, letsencrypt-staging, or the URL of an ACME server's directory",
      )
      .option('--agree-terms', "add-issuer: you agree to that authority's terms of service")
      .option('--email <address>', 'add-issuer: where the authority may write to')
      .option(
        '--domains <domains>',
        'add-issuer: ask it only for these, with commas between (default: every public name)',
      )
      .option(
        '--ca-file <file>',
        "add-issuer: the authority of the server's own certificate, where it is no public one",
      )
      .option('--eab-id <id>', 'add-issuer: the key identifier of an external account')
      .option('--eab-key-file <file>', "add-issuer: that account's HMAC key")
    declareDataDirectory(command)
  },
  async run(flags, [action = '', name], context) {
    if (action !== 'add-issuer' && issuerFlags.some((flag) => flags[flag] !== undefined)) {
      throw new CommandError('these flags go with skein certificate add-issuer', usageStatus)
    }
    const [answer, text] = await act(action, name, flags, context.isTerminal)
    context.print(context.output === 'json' ? JSON.stringify(answer) : text)
    return 0
  },
}

async function act(
  action: string,
  named: string | undefined,
  flags: CertificateFlags,
  isTerminal: boolean,
): Promise<[object, string]> {
  if (action === 'allow' || action === 'disallow') {
    if (named === undefined) throw new CommandError(`name the domain: skein certificate ${action} DOMAIN`, usageStatus)
    const answer = await askNode<object>(flags, 'certificate-allow', { name: named, isAllowed: action === 'allow' })
    return [
      answer,
      "the authority's certificate names its domains, and has changed: give devices the new one, see skein certificate trust",
    ]
  }
  const name = named ?? 'default'
  if (action === 'add-issuer') {
    const issuer = await issuerOf(name, flags)
    await askNode(flags, 'certificate-add-issuer', issuer)
    return [{ name, server: issuer.server }, `the issuer ${name} has an account with ${issuer.server}`]
  }
  if (action === 'remove-issuer') {
    await askNode(flags, 'certificate-remove-issuer', { name })
    return [{ name }, `the issuer ${name} is removed, and renews nothing any more`]
  }
  if (named !== undefined) throw new CommandError(`skein certificate ${action} takes no name`, usageStatus)
  if (action === 'list') {
    const listing = await askNode<CertificateListing>(flags, 'certificate-list')
    return [listing, listingText(listing)]
  }
  const trust = await askNode<Trust>(flags, 'certificate-trust')
  // In a file there is the certificate alone: not every system passes over text beside it.
  return [trust, isTerminal ? `${trust.certificate}\n${trustText(trust)}` : trust.certificate.trimEnd()]
}

async function issuerOf(
  name: string,
  { server, email, agreeTerms = false, domains, caFile, eabId, eabKeyFile }: CertificateFlags,
): Promise<NewIssuer> {
  if (!server)
    throw new CommandError('name the authority: --server letsencrypt, or the URL of its directory', usageStatus)
  if (!eabId !== !eabKeyFile) throw new CommandError('--eab-id and --eab-key-file go together', usageStatus)
  const read = async (file: string) => (await readFile(file, 'utf8')).trim()
  return {
    name,
    email,
    agreesToTerms: agreeTerms,
    server: knownServers.get(server) ?? server,
    domains: domains?.split(',') ?? [],
    caPem: caFile === undefined ? undefined : await read(caFile),
    binding: eabId && eabKeyFile ? { id: eabId, key: await read(eabKeyFile) } : undefined,
  }
}

function listingText({ issuers, certificates }: CertificateListing): string {
  const signerOf = (signer: string) => issuers.find(({ server }) => server === signer)?.name ?? signer
  // Tenants write these Secrets, and a terminal obeys control characters.
  const rows = certificates.map(({ secret, names, signer, ends }) =>
    [secret, signerOf(signer), ends.slice(0, 10), names.join(', ')].map((cell) => cell.replace(/[^ -~]/g, '?')),
  )
  return [
    rows.length === 0 ? 'no certificate was issued yet' : tableText(['SECRET', 'ISSUER', 'ENDS', 'NAMES'], rows),
    ...issuers.map(
      ({ name, server, domains }) => `issuer ${name}: ${server}, for ${domains.join(', ') || 'every public name'}`,
    ),
  ].join('\n')
}

function trustText({ domains }: Trust): string {
  return `This is the authority of this cluster's sites. It is good for names below ${domains.join(', ')}.
Save it by

  skein certificate trust > skein-sites.crt

and bring that file to each device that opens the sites:

  Debian, Ubuntu   sudo cp skein-sites.crt /usr/local/share/ca-certificates/ && sudo update-ca-certificates
  Fedora, Arch     sudo trust anchor skein-sites.crt
  macOS            sudo security add-trusted-cert -d -k /Library/Keychains/System.keychain skein-sites.crt
  Windows          certutil -addstore Root skein-sites.crt   (as administrator)
  Firefox, Chrome  on Linux they have lists of their own: Settings, Certificates, Authorities, Import
  Android          Settings, Security, Install a certificate, CA certificate
  iOS              open the file and install the profile; then Settings, General, About, Certificate Trust Settings
  curl             curl --cacert skein-sites.crt https://...`
}
