import type { Ingress, IngressBackend } from '../../../../../api/schema/generated/types/networking-v1.ts'

/** One path of an Ingress, or its default backend. */
export interface Rule {
  /** `NAMESPACE/NAME`. */
  ingress: string
  hostAndPath: string
  backend: string
  /** The Secret of its certificate. Empty if the Ingress has no TLS entry for this host. */
  secret: string
}

function backendText({ service, resource }: IngressBackend): string {
  return service
    ? `${service.name}:${service.port?.name || service.port?.number}`
    : `${resource?.kind} ${resource?.name}`
}

export function rulesOf({ metadata, spec }: Ingress): Rule[] {
  const naming = (host: string) => spec?.tls?.find(({ hosts }) => hosts?.includes(host))
  const rule = (host: string, path: string, backend: IngressBackend): Rule => {
    const tls = naming(host) ?? naming(host.replace(/^[^.]+/, '*')) ?? spec?.tls?.find(({ hosts }) => !hosts?.length)
    const ingress = `${metadata?.namespace}/${metadata?.name}`
    return {
      ingress,
      hostAndPath: host + path,
      backend: backendText(backend),
      secret: tls ? tls.secretName || '(automatic)' : '',
    }
  }
  const paths = (spec?.rules ?? []).flatMap(({ host, http }) =>
    (http?.paths ?? []).map(({ path, backend }) => rule(host || '*', path || '/', backend)),
  )
  return spec?.defaultBackend ? [...paths, rule('', '(default)', spec.defaultBackend)] : paths
}
