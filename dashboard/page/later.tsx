import { signal } from '@preact/signals';
import type { ComponentType } from 'preact';

/** A view whose code loads when it is first shown. */
export function later<P extends object>(load: () => Promise<ComponentType<P>>): ComponentType<P> {
  const loaded = signal<{ readonly View: ComponentType<P> } | undefined>(undefined);
  let isLoading = false;
  return (props) => {
    const View = loaded.value?.View;
    if (View !== undefined) return <View {...props} />;
    if (!isLoading) {
      isLoading = true;
      void load().then((View) => (loaded.value = { View }));
    }
    return null;
  };
}
