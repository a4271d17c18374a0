import { Counter, Histogram, type MetricSample } from '../../resource/metrics.ts'
import type { CelErrorCode } from '../../schema/cel/value/value.ts'

/** What was done for an expression that did not hold. */
type Action = 'allow' | 'deny' | 'audit' | 'warn'

interface Checked extends Record<string, string> {
  policy: string
  policy_binding: string
}

interface Failure {
  code?: CelErrorCode
}

const boundsSeconds = [5e-7, 0.001, 0.01, 0.1, 1]

/** Upstream: ErrorType of k8s.io/apiserver/pkg/admission/plugin/policy/validating, which calls each refusal an error. */
function errorType({ code }: Failure): string {
  if (code === 'compile-error') return 'compile_error'
  return code === 'out-of-budget' ? 'out_of_budget' : 'invalid_error'
}

/** Upstream: the packages `metrics` of plugin/policy/validating and mutating. */
export class PolicyMetrics {
  readonly #checks = new Counter(
    'apiserver_validating_admission_policy_check_total',
    'Validation admission policy check total, labeled by policy, binding and enforcement action taken.',
  )
  readonly #durations = new Histogram(
    'apiserver_validating_admission_policy_check_duration_seconds',
    'Validation admission latency for individual validation expressions in seconds.',
    boundsSeconds,
  )
  readonly #mutations = new Counter(
    'apiserver_mutating_admission_policy_check_total',
    'Mutation admission policy check total, labeled by policy and binding.',
  )
  readonly #mutationDurations = new Histogram(
    'apiserver_mutating_admission_policy_check_duration_seconds',
    'Mutation admission latency in seconds, labeled by policy and binding.',
    boundsSeconds,
  )

  checked(of: Checked, failure: Failure, action: Action, seconds: number): void {
    const labels = { ...of, error_type: errorType(failure), enforcement_action: action }
    this.#checks.add(labels)
    this.#durations.observe(labels, seconds)
  }

  /** `error` undefined: it was made. */
  mutated(of: Checked, error: Failure | undefined, seconds: number): void {
    const labels = { ...of, error_type: error === undefined ? 'no_error' : errorType(error) }
    this.#mutations.add(labels)
    this.#mutationDurations.observe(labels, seconds)
  }

  samples(): readonly MetricSample[] {
    return [this.#checks, this.#durations, this.#mutations, this.#mutationDurations].flatMap((one) => one.samples())
  }
}
