using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using StreamCoord.Grains.Figures;

namespace StreamCoord.Silo.Hosting;

/// <summary>Writes a metric by topic, group or user as Prometheus text or OpenMetrics, named as by the exporter. Pure.</summary>
internal static class UsageText
{
    // The labels' names, the punctuation and the value.
    private const int FixedBytesMax = 80;

    /// <summary>Writes nothing if the metric has no series.</summary>
    public static void Write(IBufferWriter<byte> output, UsageMetric metric, UsageReport report, bool isOpenMetrics)
    {
        string family =
            metric.Name.Replace('.', '_')
            + (
                metric.Unit switch
                {
                    "By" => "_bytes",
                    "s" => "_seconds",
                    _ => "",
                }
            );
        string name = metric.IsCounter ? $"{family}_total" : family;
        string? declared = isOpenMetrics ? family : name;
        foreach (UsageSeries series in metric.Select(report))
        {
            if (declared is not null)
            {
                string type = metric.IsCounter ? "counter" : "gauge";
                Encoding.UTF8.GetBytes($"# TYPE {declared} {type}\n# HELP {declared} {metric.Description}\n", output);
                declared = null;
            }
            Write(output, name, series);
        }
    }

    private static void Write(IBufferWriter<byte> output, string name, UsageSeries series)
    {
        (string? group, string? topic, string? user) = (Escape(series.Group), Escape(series.Topic), Escape(series.User));
        int labelChars = (group?.Length ?? 0) + (topic?.Length ?? 0) + (user?.Length ?? 0);
        Span<byte> line = output.GetSpan(name.Length + (3 * labelChars) + FixedBytesMax);
        int at = 0;
        _ = (group, topic, user) switch
        {
            (null, null, null) => Utf8.TryWrite(line, $"{name} ", out at),
            (null, null, _) => Utf8.TryWrite(line, $"{name}{{user=\"{user}\"}} ", out at),
            (null, _, _) => Utf8.TryWrite(line, $"{name}{{topic=\"{topic}\"}} ", out at),
            (_, null, _) => Utf8.TryWrite(line, $"{name}{{group=\"{group}\"}} ", out at),
            _ => Utf8.TryWrite(line, $"{name}{{group=\"{group}\",topic=\"{topic}\"}} ", out at),
        };
        // Formatting an integer takes a fraction of the time.
        _ = double.IsInteger(series.Value)
            ? Utf8.TryWrite(line[at..], CultureInfo.InvariantCulture, $"{(long)series.Value}\n", out int valueBytes)
            : Utf8.TryWrite(line[at..], CultureInfo.InvariantCulture, $"{series.Value}\n", out valueBytes);
        output.Advance(at + valueBytes);
    }

    private static string? Escape(string? value) =>
        value is null || !value.AsSpan().ContainsAny('\\', '"', '\n')
            ? value
            : value
                .Replace("\\", @"\\", StringComparison.Ordinal)
                .Replace("\"", "\\\"", StringComparison.Ordinal)
                .Replace("\n", @"\n", StringComparison.Ordinal);
}
