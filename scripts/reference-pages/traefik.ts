import { ignoredKinds } from '../../agent/feature/network/ingress/model/traefik-kinds.ts'
import {
  annotationCatalogue,
  middlewareCatalogue,
  routeCatalogue,
  tlsOptionCatalogue,
} from '../../agent/feature/network/ingress/traefik/catalogue.ts'
import { differences, traefikRelease } from '../../test/ingress/differential/traefik-differences.ts'
import { catalogueTable } from './ingress-nginx.ts'

const bullets = (...items: string[]) => items.map((item) => `- ${item}`).join('\n')

export function traefikPage(): string[] {
  return [
    '# Traefik compatibility',
    'After [one setup step](../tasks/ingress-and-tls.md#use-manifests-written-for-traefik-or-k3s), the proxy reads the API groups `traefik.io` and `traefik.containo.us`.\n' +
      'It serves an IngressRoute only if its IngressClass, by default `traefik`, has the controller `skein.local/proxy`.',
    '`kubectl apply` names each ignored option in a warning. A closed route responds with 503, and appears in `skein status` and the dashboard.\n' +
      'A missing Middleware or TLSOption closes its routes. So does an unknown field, which may be a misspelled access rule.',
    `These kinds are accepted with a warning and have no effect: ${[...new Set(ignoredKinds.map(({ kind }) => kind))].join(', ')}.\n` +
      "Traefik's static configuration, including a HelmChartConfig of k3s, is not read. Move an entry point's Middlewares to the routes.",
    '## Namespaces',
    bullets(
      'A `Host` matcher claims its name for the namespace, as an Ingress does.',
      'A rule without `Host`, such as a global redirect with `HostRegexp`, applies to the hosts of its own namespace and to hosts without any route. On the latter, a priority does not outrank other namespaces.',
      'A Middleware or TLSOption of another namespace needs [permission](ingress.md#destinations-outside-the-namespace), as `NAMESPACE/NAME` or `NAMESPACE/*`. `redirectScheme` and `compress` need none.',
      'The TLSOption `default` applies to its own namespace. In `kube-system` it applies to all.',
      "A certificate is used only for the hosts of the object that names its Secret. Other hosts get Skein's default certificate.",
    ),
    '## Annotations',
    'These names follow the prefix `traefik.ingress.kubernetes.io/`. Those with `router` belong on an Ingress, and those with `service` on a Service.\n' +
      'An Ingress with a `tls` section redirects to HTTPS, unless it has Middlewares.',
    catalogueTable('Annotation', annotationCatalogue),
    '## IngressRoute',
    'Rules can use the HTTP matchers of v2 and v3 with `&&`, `||`, `!` and parentheses. The proxy recognizes v2 without `syntax`. A rule can expand\n' +
      'to 128 alternatives of 32 matchers each. If the rule of a route with Middlewares is not usable, all routes of its hosts are closed.',
    catalogueTable('Field', routeCatalogue),
    '## Middleware',
    'Middlewares run in the order of their list. A route can have 32, of which six can be limits.',
    catalogueTable('Field', middlewareCatalogue),
    '## TLSOption',
    'For mutual TLS, use an Ingress with [client certificates](ingress-annotations.md#client-certificates).',
    catalogueTable('Field', tlsOptionCatalogue),
    '## Differences from Traefik',
    `\`scripts/test --long ingress/traefik\` gives the same objects and requests to Skein and to Traefik ${traefikRelease}, which it builds from its Go module.\n` +
      "It compares the status, the response headers, and the path and headers that the pod gets. It leaves out the headers of the connection\nand of the proxies' own error pages. Any difference other than these fails the test.",
    bullets(...differences.map(({ text }) => text)),
  ]
}
