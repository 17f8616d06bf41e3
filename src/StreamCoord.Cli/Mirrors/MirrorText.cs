using System.Globalization;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Output;
using StreamCoord.Problems;

namespace StreamCoord.Cli.Mirrors;

/// <summary>Prints mirrors and their checks.</summary>
internal static class MirrorText
{
    public static void Write(TextWriter writer, MirrorDetail mirror)
    {
        string limit = mirror.Settings.BytesPerSecond is > 0 and var rate ? $", at most {Amounts.Size(rate)}/s per silo" : "";
        writer.WriteLine($"Mirror '{mirror.Name}' of {mirror.BootstrapServers}: {mirror.State}{limit}.");
        if (mirror.Topics.Count > 0)
        {
            var topics = new Columns("TOPIC", "STATE", "PARTITIONS", "LAG");
            mirror.Topics.ToList().ForEach(topic => topics.Add(topic.Name, topic.State, topic.Partitions, LagOf(topic.Lag)));
            topics.WriteTo(writer);
        }
        if (mirror.Groups.Count > 0)
        {
            var groups = new Columns("GROUP", "OFFSETS", "AT THE SOURCE");
            mirror
                .Groups.ToList()
                .ForEach(group =>
                    groups.Add(
                        ForeignText.OneLine(group.Name),
                        group.HasMoved ? "moved here" : "following",
                        group.IsActiveAtSource ? "active" : "-"
                    )
                );
            writer.WriteLine();
            groups.WriteTo(writer);
        }
        if (mirror.Znodes is { } znodes)
        {
            writer.WriteLine(
                $"Znodes under {string.Join(", ", mirror.Settings.Znodes!)}: {znodes.State}, "
                    + $"at zxid 0x{znodes.Zxid:x}, lag {LagOf(znodes.Lag)}."
            );
        }
        WriteList(writer, "Problems", mirror.Problems);
        WriteList(writer, "Warnings", mirror.Warnings);
    }

    public static void Write(TextWriter writer, MirrorCheckResult found)
    {
        string size = found.Bytes is { } bytes ? $"{Amounts.Size(bytes)} per replica" : "size unknown";
        writer.WriteLine($"Cluster {found.ClusterId}");
        writer.WriteLine(
            $"To copy: {Counted.Of(found.Topics, "topic")}, {Counted.Of(found.Partitions, "partition")}, "
                + $"{Counted.Of(found.Offsets, "offset")} ({size}), {Counted.Of(found.Groups, "group")}, {Counted.Of(found.Acls, "ACL")}."
        );
        WriteList(writer, "Problems", found.Problems);
        WriteList(writer, "Not copied", found.LeftBehind);
        WriteList(writer, "Before the clients move", found.Advice ?? []);
    }

    private static string LagOf(long? lag) => lag?.ToString(CultureInfo.InvariantCulture) ?? "unknown";

    private static void WriteList(TextWriter writer, string title, IReadOnlyList<string> lines)
    {
        if (lines.Count > 0)
        {
            writer.WriteLine($"{writer.NewLine}{title}:");
            lines.ToList().ForEach(line => writer.WriteLine($"- {ForeignText.OneLine(line)}"));
        }
    }
}
