import type { FeatureView } from './feature-view.ts'

/** The features' views by folder name, sorted. The bundler (assets/bundle.ts) replaces this module with one that imports them. */
export const featureViews: readonly (FeatureView & { name: string })[] = []
