import { adminCall } from '../../../framework/admin-rpc.ts'
import { type FieldsFor, field } from '../../../framework/request-schema.ts'
import type { Registration } from './acme-account.ts'
import type { Issuer } from './settings.ts'
import type { CertificateListing, Trust } from './shared/listing.ts'

export type NewIssuer = Omit<Issuer, 'accountKey'> & Registration

export const trustCall = adminCall('certificate-trust').reads().delegable().returns<Trust>()

export const listCertificatesCall = adminCall('certificate-list')
  .reads()
  .delegable()
  .perNamespace({
    groupPath: '/apis/networking.k8s.io/v1',
    resource: 'ingresses',
    select: ({ certificates }: CertificateListing, namespace) => ({
      issuers: [],
      certificates: certificates.filter(({ secret }) => secret.startsWith(`${namespace}/`)),
    }),
  })
  .returns<CertificateListing>()

/** Adds the domain `name` to the cluster's CA, or removes it. Returns the added domains. */
export const allowDomainCall = adminCall('certificate-allow', {
  name: field.string,
  isAllowed: field.boolean,
})
  .logs('name')
  .returns<{ domains: string[] }>()

const issuerFields = {
  name: field.string,
  server: field.string,
  domains: field.array(field.string),
  caPem: field.optional(field.string),
  profile: field.optional(field.string),
  email: field.optional(field.string),
  agreesToTerms: field.boolean,
  binding: field.optional(field.object({ id: field.string, key: field.string })),
  namespaces: field.optional(field.array(field.string)),
  dns: field.optional(
    field.object({
      provider: field.string,
      server: field.optional(field.string),
      key: field.string,
      checkServers: field.array(field.string),
    }),
  ),
} satisfies FieldsFor<NewIssuer>

/** Registers an ACME account and stores it as an issuer. */
export const addIssuerCall = adminCall('certificate-add-issuer', issuerFields)
  .delegable('name', 'domains', 'email', 'agreesToTerms', 'server', 'caPem', 'profile')
  .logs('name', 'domains', 'email')
  .returns<void>()

/** For `namespaces` and `dns`. */
export const addRestrictedIssuerCall = adminCall('certificate-add-restricted-issuer', issuerFields)
  .logs('name', 'domains', 'email', 'namespaces')
  .returns<void>()

export const removeIssuerCall = adminCall('certificate-remove-issuer', { name: field.string })
  .delegable()
  .logs('name')
  .returns<void>()
