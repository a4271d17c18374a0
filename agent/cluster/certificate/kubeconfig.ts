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
  /** Data for other programs, which kubectl ignores. */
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
  const identity = { user, ...(request.namespace && { namespace: request.namespace }) }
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
        name: user,
        user: {
          'client-certificate-data': base64(certificate.certificatePem),
          'client-key-data': base64(ecKeyPem(certificate.keyPem)),
        },
      },
    ],
    ...(request.extensions && { extensions: request.extensions }),
  }
  if (request.siteServer !== undefined) {
    // kubectl sorts clusters by name, and scripts read the first one.
    const name = `${clusterName}-site`
    kubeconfig.clusters.push({ name, cluster: { ...kubeconfig.clusters[0]!.cluster, server: request.siteServer } })
    kubeconfig.contexts.push({ name: 'site', context: { cluster: name, ...identity } })
  }
  return `${writeYaml(kubeconfig)}\n`
}
