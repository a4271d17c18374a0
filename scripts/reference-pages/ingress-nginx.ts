import type { CatalogueEntry } from '../../agent/feature/network/ingress/model/catalogue.ts'
import { annotationCatalogue, settingCatalogue } from '../../agent/feature/network/ingress/nginx/catalogue.ts'
import { variableNames } from '../../agent/feature/network/ingress/nginx/values.ts'
import { differences } from '../../test/ingress/differential/nginx-differences.ts'
import { code, table } from './markdown.ts'

const labels = { supported: 'Supported', ignored: 'Ignored', closes: 'Closes the site' }

export function catalogueTable(title: string, catalogue: ReadonlyMap<string, CatalogueEntry>): string {
  const rows = [...catalogue.keys()].sort().map((name) => {
    const { support, note, harmless } = catalogue.get(name)!
    return [
      code(name),
      labels[support],
      [note, ...harmless.map((value) => `The proxy behaves as with ${code(value)}.`)].join(' ').trim(),
    ]
  })
  return table([title, 'In Skein', 'Notes'], rows)
}

export function ingressNginxPage(): string[] {
  const variables = [
    ...Object.values(variableNames).flat(),
    'namespace',
    'ingress_name',
    'http_NAME',
    'cookie_NAME',
    'arg_NAME',
  ]
  return [
    '# ingress-nginx compatibility',
    '`kubectl apply` names each ignored or unknown annotation and key in a warning, unless its value asks for what the proxy does anyway.\n' +
      'A closed site answers every request with status 503. [Ingress annotations](ingress-annotations.md) explains the access rules.',
    '## Annotations',
    'These names follow the prefix `nginx.ingress.kubernetes.io/`.',
    catalogueTable('Annotation', annotationCatalogue),
    '## ConfigMap keys',
    'These are the keys of the [proxy settings](ingress.md#proxy-settings). Unless a note says otherwise, they apply only to Ingresses.',
    catalogueTable('Key', settingCatalogue),
    '## Variables',
    `URLs, rewrite targets and header values can contain the groups \`$1\` to \`$9\` of the path, and ${variables
      .sort()
      .map((name) => code(`$${name}`))
      .join(', ')}.`,
    '`$service_name` and `$service_port` work if all paths of the Ingress have the same backend.',
    '## Differences from nginx',
    '`scripts/test --long ingress/nginx` sends the same requests to Skein and to nginx, with a configuration modelled on that of ingress-nginx.\n' +
      "It compares the status, the response headers, and the path and headers that the pod gets. It leaves out the headers of the connection\nand of the proxies' own error pages. Any difference other than these fails the test.",
    differences.map(({ text }) => `- ${text}`).join('\n'),
  ]
}
