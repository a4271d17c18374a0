/** Who looks for objects, and lets others have the thread meanwhile. */
export interface Yielder {
  /** Undefined: now. */
  goOn(costUs: number): Promise<void> | undefined
}
