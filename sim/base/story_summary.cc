#include "sim/base/story_summary.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <map>
#include <span>
#include <tuple>

namespace metasrv::sim {
namespace {

constexpr std::size_t kLastMomentsKept = 6;
constexpr std::size_t kStoryWidth = 150;
constexpr std::size_t kTopicWidth = 24;

// All lines of the story that have the same time.
struct Moment {
  Instant when;
  std::string topic;  // the start of the first line, with numbers replaced by 'N'
  std::string text;
  bool is_shown = true;
};

std::string TopicOf(std::string_view text) {
  std::string topic;
  for (const char c : text) {
    const bool is_digit = c >= '0' && c <= '9';
    if (!is_digit || !topic.ends_with('N')) topic += is_digit ? 'N' : c;
  }
  return topic.starts_with(kFaultPrefix) ? topic : topic.substr(0, topic.find(' ', kTopicWidth / 2));
}

std::vector<Moment> MomentsOf(const std::vector<io::StoryLine>& story) {
  std::vector<Moment> moments;
  for (const auto& [when, text] : story) {
    if (!moments.empty() && moments.back().when == when) {
      moments.back().text += "; " + text;
    } else {
      moments.push_back({when, TopicOf(text), text});
    }
  }
  return moments;
}

std::string Shortened(std::string text) {
  std::ranges::replace(text, '\n', ' ');
  return text.size() <= kStoryWidth ? text : text.substr(0, kStoryWidth - 3) + "...";
}

// Hides `count` of the `moments`, starting with the earliest of the most frequent topic. Returns a line that summarizes
// the hidden ones.
std::string Hide(std::span<Moment> moments, std::size_t count) {
  std::map<std::string, std::size_t> frequencies;
  std::vector<Moment*> order;
  for (Moment& moment : moments) {
    ++frequencies[moment.topic];
    order.push_back(&moment);
  }
  const auto rank = [&](const Moment* moment) {
    return std::tuple(frequencies.at(moment->topic), moment->topic.starts_with(kFaultPrefix), moment->topic);
  };
  std::ranges::stable_sort(order, std::greater(), rank);
  order.resize(count);
  std::string text = std::to_string(count) + " not shown:";
  for (auto first = order.begin(); first != order.end();) {
    const std::string& topic = (*first)->topic;
    const auto end = std::find_if(first, order.end(), [&](const Moment* moment) { return moment->topic != topic; });
    text += " " + std::to_string(end - first) + " of \"" + topic + (end == order.end() ? "\"" : "\",");
    for (; first != end; ++first) (*first)->is_shown = false;
  }
  return text;
}

}  // namespace

std::vector<std::string> SummarizeStory(const std::vector<io::StoryLine>& story, std::size_t lines_max) {
  std::vector<Moment> moments = MomentsOf(story);
  const std::string hidden =
      moments.size() <= lines_max
          ? ""
          : Hide(std::span(moments).first(moments.size() - kLastMomentsKept), moments.size() - lines_max + 1);
  std::vector<std::string> lines;
  for (const Moment& moment : moments) {
    if (!moment.is_shown) continue;
    std::array<char, 32> time{};
    std::snprintf(time.data(), time.size(), "%8.3f s  ", static_cast<double>(moment.when.micros()) / 1e6);
    lines.push_back(Shortened(time.data() + moment.text));
  }
  if (!hidden.empty()) lines.push_back(Shortened(hidden));
  return lines;
}

}  // namespace metasrv::sim
