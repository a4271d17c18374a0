/** No clock that shows less or more is right: boards without a battery begin in 1970, or at the date of their system's image. */
const [earliestMs, latestMs] = [Date.UTC(2026, 0, 1), Date.UTC(2100, 0, 1)]

export const isPlausibleTime = (ms: number): boolean => ms >= earliestMs && ms < latestMs
