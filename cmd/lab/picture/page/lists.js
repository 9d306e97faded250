// Searching in lists.

const clamp = (value, low, high) => Math.max(low, Math.min(high, value));
const byTime = (a, b) => a.time - b.time;
const greatest = (list, valueOf) => list.reduce((most, item) => Math.max(most, valueOf(item)), 0);

// The first index at which isPast holds. It must hold for all later items too.
function firstIndex(list, isPast) {
  let low = 0, high = list.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (isPast(list[middle])) high = middle;
    else low = middle + 1;
  }
  return low;
}

// The part of a list, sorted by time, that lies between two times.
function during(list, from, to) {
  return list.slice(firstIndex(list, item => item.time >= from), firstIndex(list, item => item.time > to));
}

// The item with the least distance below limit, or null.
function closest(list, distanceOf, limit = Infinity) {
  let best = null;
  for (const item of list) {
    const distance = distanceOf(item);
    if (distance < limit) [best, limit] = [item, distance];
  }
  return best;
}

// How many items have each key.
function countBy(list, keyOf) {
  const counts = new Map();
  for (const item of list) counts.set(keyOf(item), (counts.get(keyOf(item)) ?? 0) + 1);
  return counts;
}
