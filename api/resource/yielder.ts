/** Lets a long scan over objects yield the thread to other requests. */
export interface Yielder {
  /** Reports the CPU time of the next step. Returns undefined if the scan may continue at once. */
  proceed(costUs: number): Promise<void> | undefined
}
