#include "server/metrics/open_metrics.h"

#include <array>
#include <charconv>
#include <cmath>

namespace metasrv::server {
namespace {

// The shortest digits that stand for `value`, without an exponent.
std::string NumberText(double value) {
  if (std::isinf(value)) return value > 0 ? "+Inf" : "-Inf";
  std::array<char, 400> text{};  // the largest number has 309 digits, the smallest more than 300 zeros
  const auto written = std::to_chars(text.begin(), text.end(), value, std::chars_format::fixed);
  return {text.begin(), written.ptr};
}

// Bounds and sums are fractions by nature and show it, like upstream's: "1.0". Counts are not.
std::string FractionText(double value) {
  const std::string text = NumberText(value);
  return text.find_first_not_of("-0123456789") == std::string::npos ? text + ".0" : text;
}

std::string Escape(const std::string& text) {
  std::string escaped;
  for (const char c : text) {
    if (c == '\\' || c == '"') escaped += '\\';
    if (c == '\n') escaped += "\\n";
    if (c != '\n') escaped += c;
  }
  return escaped;
}

// `{a="1",b="2"}`, or nothing without labels. `bound` adds the `le` of a bucket.
std::string LabelText(const prometheus::ClientMetric& metric, const std::string& bound = "") {
  std::string text;
  for (const auto& label : metric.label) {
    if (!text.empty()) text += ',';
    text += label.name + "=\"" + Escape(label.value) + "\"";
  }
  if (!bound.empty()) text += (text.empty() ? "le=\"" : ",le=\"") + bound + "\"";
  return text.empty() ? text : "{" + text + "}";
}

void AppendSample(std::string& out, const std::string& name, const std::string& labels, double value) {
  out += name + labels + " " + NumberText(value) + "\n";
}

void AppendHistogram(std::string& out, const std::string& name, const prometheus::ClientMetric& metric) {
  const auto& histogram = metric.histogram;
  out += name + "_sum" + LabelText(metric) + " " + FractionText(histogram.sample_sum) + "\n";
  AppendSample(out, name + "_count", LabelText(metric), static_cast<double>(histogram.sample_count));
  for (const auto& bucket : histogram.bucket) {
    AppendSample(out, name + "_bucket", LabelText(metric, FractionText(bucket.upper_bound)),
                 static_cast<double>(bucket.cumulative_count));
  }
}

const char* TypeText(prometheus::MetricType type) {
  switch (type) {
    case prometheus::MetricType::Counter: return "counter";
    case prometheus::MetricType::Histogram: return "histogram";
    default: return "gauge";
  }
}

}  // namespace

prometheus::MetricFamily SingleFamily(prometheus::MetricType type, const std::string& name, const char* help,
                                      double value) {
  return {name, help, type, {{.counter = {value}, .gauge = {value}}}};
}

prometheus::MetricFamily HistogramFamily(const char* name, const char* help, const DurationTotals& totals) {
  prometheus::ClientMetric::Histogram histogram{totals.count, totals.sum_millis, {}};
  for (const auto& [bound, count] : totals.took) histogram.bucket.push_back({count, bound});
  return {name, help, prometheus::MetricType::Histogram, {{.histogram = histogram}}};
}

std::string ToOpenMetrics(const std::vector<prometheus::MetricFamily>& families, MetricsFormat format) {
  std::string out;
  for (const auto& family : families) {
    if (format == MetricsFormat::kPlainText && family.type == prometheus::MetricType::Counter) {
      out += "# HELP " + family.name + "_total " + family.help + ".\n";
    }
    out += "# HELP " + family.name + " " + family.help + ".\n";
    out += "# TYPE " + family.name + " " + TypeText(family.type) + "\n";
    for (const auto& metric : family.metric) {
      if (family.type == prometheus::MetricType::Histogram) {
        AppendHistogram(out, family.name, metric);
      } else if (family.type == prometheus::MetricType::Counter) {
        AppendSample(out, family.name + "_total", LabelText(metric), metric.counter.value);
      } else {
        AppendSample(out, family.name, LabelText(metric), metric.gauge.value);
      }
    }
  }
  return out + "# EOF\n";
}

}  // namespace metasrv::server
