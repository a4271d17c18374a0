import { X509Certificate } from 'node:crypto'
import type { ClientCertificate } from '../../auth/certificate-user.ts'
import { Histogram, type MetricSample } from '../../resource/metrics.ts'
import type { ServingCertificate } from '../tls/terminator.ts'
import { ApiServiceMetrics } from './api-service-metrics.ts'
import { KubeletPort, type KubeletPortOptions, type SharedWithApi } from './kubelet-port.ts'

interface Api extends SharedWithApi {
  metrics: { addSource(read: () => MetricSample[]): void; scrape(): Promise<string> }
}

type Tls = Pick<KubeletPortOptions, 'serving' | 'clientAuthorities' | 'socketDirectory' | 'deadlines'>

/** Upstream's buckets: k8s.io/apiserver/pkg/authentication/request/x509. */
const hoursLeft = [0, 0.5, 1, 2, 6, 12, 24, 48, 96, 168, 720, 2160, 4320, 8640]

/** What an API server has for those who watch its node, beside the counts of its requests. */
export class ApiMonitoring {
  readonly #api: Api
  #tls: Tls
  readonly #ports = new Set<KubeletPort>()
  readonly #observeCertificate: (seconds: number) => void

  constructor(api: Api, tls: Tls) {
    this.#api = api
    this.#tls = tls
    const certificates = new Histogram(
      'apiserver_client_certificate_expiration_seconds',
      'Remaining validity of client certificates, observed once per connection.',
      hoursLeft.map((hours) => hours * 3600),
    )
    this.#observeCertificate = certificates.observerOf({})
    const extensions = new ApiServiceMetrics(api.api.registry)
    api.metrics.addSource(() => [...certificates.samples(), ...extensions.samples()])
  }

  /** What the API answers at /metrics. */
  text(): Promise<string> {
    return this.#api.metrics.scrape()
  }

  /** Of the certificate that is served now. */
  get certificateEndMs(): number {
    return Date.parse(new X509Certificate(this.#tls.serving.certificatePem).validTo)
  }

  /** A client has connected to the API. */
  connected(certificate: ClientCertificate | undefined): void {
    if (certificate) this.#observeCertificate(Math.max(0, certificate.toMs - this.#api.clock.nowMs()) / 1000)
  }

  /** The API's certificate was renewed. */
  serve(serving: ServingCertificate): void {
    this.#tls = { ...this.#tls, serving }
    for (const port of this.#ports) port.serve(serving)
  }

  /** With the API's certificate and its idea of who may; the caller's to stop. Throws when the port is taken. */
  openKubeletPort(place: Omit<KubeletPortOptions, keyof Tls>): KubeletPort {
    const port = new KubeletPort(this.#api, { ...this.#tls, ...place })
    this.#ports.add(port)
    return port
  }

  closeKubeletPort(port: KubeletPort): Promise<void> {
    this.#ports.delete(port)
    return port.stop()
  }
}
