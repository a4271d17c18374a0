/** Who asks. */
export interface UserInfo {
  name: string
  uid?: string
  groups: string[]
  extra?: Record<string, string[]>
  /** Never sent to clients or webhooks. Read it with `credentialOf`. */
  credential?: Credential
}

/** What a caller authenticated with. Stored in branch journals and on HelmCharts: fields are only added. */
export interface Credential {
  /** With impersonation, the real caller. */
  name: string
  uid?: string
  /** Of a client certificate. */
  id?: string
  expiresMs?: number
  /** See `ClientCertificate`. */
  exemptFromMs?: number
}

export const credentialOf = ({ credential, name, uid }: UserInfo): Credential => credential ?? { name, uid }

/** On a HelmChart or HelmChartConfig: the Credential of the last change, as JSON. */
export const authorAnnotation = 'skein.local/author'

const accountPrefix = 'system:serviceaccount:'

/**
 * Whose share of a limit a user draws on. All service accounts of a namespace have one share, because whoever may
 * edit the namespace can create any number of them.
 */
export function tenantOf({ name }: UserInfo): string {
  const end = name.startsWith(accountPrefix) ? name.indexOf(':', accountPrefix.length) : -1
  return end < 0 ? name : name.slice(0, end)
}
