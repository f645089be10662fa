// What a person could not read on the page, as a list of strings. The page must not scroll sideways, and text needs the contrast that
// WCAG 2.2 demands (AA).

const painter = document.createElement('canvas').getContext('2d', { willReadFrequently: true });

/** Any colour of CSS as red, green, blue and opacity, from 0 to 1. */
function colour(text) {
  painter.clearRect(0, 0, 1, 1);
  painter.fillStyle = text;
  painter.fillRect(0, 0, 1, 1);
  return [...painter.getImageData(0, 0, 1, 1).data].map((part) => part / 255);
}

/** The colour of what is painted over something. */
const over = ([red, green, blue, opacity], below) =>
  [red, green, blue].map((part, at) => part * opacity + below[at] * (1 - opacity));

function background(element) {
  if (!element) return [1, 1, 1];
  return over(colour(getComputedStyle(element).backgroundColor), background(element.parentElement));
}

function brightness(parts) {
  const [red, green, blue] = parts.map((part) => (part <= 0.04045 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4));
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
}

function contrast(one, other) {
  const [dark, light] = [brightness(one), brightness(other)].sort((a, b) => a - b);
  return (light + 0.05) / (dark + 0.05);
}

const problems = [];
const { scrollWidth } = document.documentElement;
if (scrollWidth > innerWidth) {
  const right = (element) => element.getBoundingClientRect().right;
  const widest = [...document.body.querySelectorAll('*')].filter((each) => !each.closest('.scroll') && right(each) > innerWidth);
  const names = widest.map((each) => `${each.localName}.${each.className} "${each.textContent.slice(0, 30)}"`);
  problems.push(`${scrollWidth} pixels wide on a screen of ${innerWidth}: ${names.join(', ')}`);
}

const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
while (texts.nextNode()) {
  const { parentElement: element, data } = texts.currentNode;
  if (!data.trim() || !element.checkVisibility({ visibilityProperty: true, opacityProperty: true })) continue;
  if (element.closest('noscript, .skip')) continue;
  const { color, fontSize, fontWeight } = getComputedStyle(element);
  const size = parseFloat(fontSize);
  const needed = size >= 24 || (size >= 18.66 && fontWeight >= 700) ? 3 : 4.5;
  const behind = background(element);
  const found = contrast(over(colour(color), behind), behind);
  if (found < needed) problems.push(`"${data.trim().slice(0, 40)}" has a contrast of ${found.toFixed(1)} instead of ${needed}`);
}
return problems;
