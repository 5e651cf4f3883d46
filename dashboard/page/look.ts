import { signal } from '@preact/signals';

const looks = ['', 'light', 'dark'] as const;
type Look = (typeof looks)[number];
const storageName = 'kuorum-look';

/** The chosen theme; '' follows the system's setting. */
export const look = signal<Look>(looks.find((each) => each === localStorage.getItem(storageName)) ?? '');
look.subscribe((chosen) => {
  document.documentElement.dataset['look'] = chosen;
  if (chosen === '') localStorage.removeItem(storageName);
  else localStorage.setItem(storageName, chosen);
});

export const lookWords: Readonly<Record<Look, string>> = {
  '': 'Light or dark: system setting',
  light: 'Light',
  dark: 'Dark',
};

export const nextLook = (): void => {
  look.value = looks[(looks.indexOf(look.value) + 1) % looks.length] ?? '';
};
