import type { Warning } from '../../agent/framework/warning.ts'

/** Warnings as `skein status` prints them. */
export const linesOf = (warnings: readonly Warning[]): string[] => warnings.map(({ line }) => line)
