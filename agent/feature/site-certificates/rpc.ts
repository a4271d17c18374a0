import { adminCall } from '../../framework/admin-rpc.ts'
import { type FieldsFor, field } from '../../framework/request-schema.ts'
import type { Registration } from './acme-account.ts'
import type { Issuer } from './settings.ts'

/** The cluster's CA for sites, and the domains that it can sign for. */
export interface Trust {
  /** PEM. */
  certificate: string
  domains: string[]
}

export interface CertificateListing {
  issuers: Pick<Issuer, 'name' | 'server' | 'domains'>[]
  certificates: { secret: string; names: string[]; signer: string; ends: string }[]
}

export type NewIssuer = Omit<Issuer, 'accountKey'> & Registration

export const trustCall = adminCall('certificate-trust').returns<Trust>()

export const listCertificatesCall = adminCall('certificate-list').returns<CertificateListing>()

/** Adds the domain `name` to the cluster's CA, or removes it. Returns the added domains. */
export const allowDomainCall = adminCall('certificate-allow', {
  name: field.string,
  isAllowed: field.boolean,
}).returns<{ domains: string[] }>()

/** Registers an ACME account and stores it as an issuer. */
export const addIssuerCall = adminCall('certificate-add-issuer', {
  name: field.string,
  server: field.string,
  domains: field.array(field.string),
  caPem: field.optional(field.string),
  email: field.optional(field.string),
  agreesToTerms: field.boolean,
  binding: field.optional(field.object({ id: field.string, key: field.string })),
} satisfies FieldsFor<NewIssuer>).returns<void>()

export const removeIssuerCall = adminCall('certificate-remove-issuer', { name: field.string }).returns<void>()
