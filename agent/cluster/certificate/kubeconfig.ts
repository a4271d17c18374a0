import { createPrivateKey } from 'node:crypto'
import { writeYaml } from '../../../api/codec/yaml/write.ts'
import { issueCertificate, type KeyedCertificate, validCa } from '../../../mesh/identity/certificate.ts'

export interface KubeconfigRequest {
  authority: KeyedCertificate
  clusterName: string
  /** e.g. https://127.0.0.1:6443 */
  server: string
  /** The server of the context `site`. Absent: there is no such context. */
  siteServer?: string
  user: string
  groups: string[]
  /** The default namespace of the contexts. */
  namespace?: string
  nowMs: number
  lifetimeMs: number
  /** Puts the cluster's name into the names of the user's entry and of the site's context, so that they survive merging. */
  qualifiesNames?: boolean
  /** Data for other programs, which kubectl ignores. It is in the user's entry, and at the top level, where a renewal by release 0.6.0 reads it. */
  extensions?: { name: string; extension: object }[]
  /** Records the new client certificate. */
  record(certificatePem: string): Promise<void>
}

/** Converts the key to SEC1, whose PEM header names the key type. Java's fabric8 (7.3) assumes RSA for other forms. */
function ecKeyPem(keyPem: string): string {
  return createPrivateKey(keyPem).export({ type: 'sec1', format: 'pem' }) as string
}

/** A kubeconfig (v1 Config) with a client certificate of its own; holds a private key. */
export async function createKubeconfig(request: KubeconfigRequest): Promise<string> {
  const { clusterName, user } = request
  const authority = await validCa(request.authority, request.nowMs)
  const certificate = await issueCertificate(authority, {
    commonName: user,
    organizations: request.groups,
    uses: ['client'],
    nowMs: request.nowMs,
    lifetimeMs: request.lifetimeMs,
  })
  await request.record(certificate.certificatePem)
  const base64 = (text: string) => Buffer.from(text).toString('base64')
  const context = `${user}@${clusterName}`
  const userEntry = request.qualifiesNames ? context : user
  const extensions = request.extensions && { extensions: request.extensions }
  const identity = { user: userEntry, ...(request.namespace && { namespace: request.namespace }) }
  const kubeconfig = {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': context,
    clusters: [
      {
        name: clusterName,
        cluster: {
          server: request.server,
          'certificate-authority-data': base64(authority.certificatePem),
        },
      },
    ],
    contexts: [{ name: context, context: { cluster: clusterName, ...identity } }],
    users: [
      {
        name: userEntry,
        user: {
          'client-certificate-data': base64(certificate.certificatePem),
          'client-key-data': base64(ecKeyPem(certificate.keyPem)),
          ...extensions,
        },
      },
    ],
    ...extensions,
  }
  if (request.siteServer !== undefined) {
    // kubectl sorts clusters by name, and scripts read the first one.
    const name = `${clusterName}-site`
    kubeconfig.clusters.push({ name, cluster: { ...kubeconfig.clusters[0]!.cluster, server: request.siteServer } })
    for (const alias of request.qualifiesNames ? [`${context}-site`, 'site'] : ['site'])
      kubeconfig.contexts.push({ name: alias, context: { cluster: name, ...identity } })
  }
  return `${writeYaml(kubeconfig)}\n`
}
