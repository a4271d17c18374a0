/**
 * A clock outside this range is wrong. Boards without a clock battery start in 1970 or at the date of their system
 * image.
 */
const [earliestMs, latestMs] = [Date.UTC(2026, 0, 1), Date.UTC(2100, 0, 1)]

export const isPlausibleTime = (ms: number): boolean => ms >= earliestMs && ms < latestMs
