import { Counter, Histogram, type MetricSample } from '../../resource/metrics.ts'

interface Asked extends Record<string, string> {
  name: string
  type: string
  operation: string
}

interface Outcome {
  code: number
  /** Why the request is refused for it. */
  rejectedBy?: 'no_error' | 'calling_webhook_error' | 'apiserver_internal_error'
  /** It could not be asked, and its failurePolicy makes nothing of that. */
  isIgnored?: boolean
}

const prefix = 'apiserver_admission_webhook'

/** Upstream: k8s.io/apiserver/pkg/admission/metrics. */
export class WebhookMetrics {
  readonly #durations = new Histogram(
    `${prefix}_admission_duration_seconds`,
    'Admission webhook latency histogram in seconds, identified by name and broken out for each operation and type.',
    [0.005, 0.025, 0.1, 0.5, 1, 2.5, 10, 25],
  )
  readonly #requests = new Counter(`${prefix}_request_total`, 'Admission webhook request total, identified by name.')
  readonly #rejections = new Counter(
    `${prefix}_rejection_count`,
    'Admission webhook rejection count, identified by name; error_type is no_error where the webhook itself refused.',
  )
  readonly #failedOpen = new Counter(
    `${prefix}_fail_open_count`,
    'Admission webhook fail open count, identified by name.',
  )

  observe(asked: Asked, { code, rejectedBy, isIgnored }: Outcome, seconds: number): void {
    const rejected = String(rejectedBy !== undefined)
    this.#durations.observe({ ...asked, rejected }, seconds)
    this.#requests.add({ ...asked, code: String(code), rejected })
    if (rejectedBy) this.#rejections.add({ ...asked, error_type: rejectedBy, rejection_code: String(code) })
    if (isIgnored) this.#failedOpen.add({ name: asked.name, type: asked.type })
  }

  samples(): readonly MetricSample[] {
    return [this.#durations, this.#requests, this.#rejections, this.#failedOpen].flatMap((one) => one.samples())
  }
}
