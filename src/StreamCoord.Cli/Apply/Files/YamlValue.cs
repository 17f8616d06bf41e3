using System.Globalization;
using StreamCoord.Configuration;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace StreamCoord.Cli.Apply;

/// <summary>A value of a file, and the key that it belongs to. Each way of reading it refuses other content, with the line. Pure.</summary>
internal sealed class YamlValue(string file, string key, YamlNode node, long line)
{
    private const string MergeKey = "<<";
    private const int MergesMax = 20;

    /// <summary>The path of its file, as it was given.</summary>
    public string File => file;

    /// <summary>Its key; for an item of a list, that of the list.</summary>
    public string Key => key;

    public string Place => $"{file}:{line}";

    public bool IsNull => node is YamlScalarNode { Style: ScalarStyle.Plain, Value: "" or "~" or "null" or "Null" or "NULL" };

    public bool IsMapping => node is YamlMappingNode;

    public CliException Refuse(string problem) => CliException.Usage($"{Place}: {problem}");

    /// <summary>Refuses the value if a check has found a problem.</summary>
    public void Require(string? problem)
    {
        if (problem is not null)
        {
            throw Refuse(problem);
        }
    }

    /// <summary>The entries of a mapping whose keys the user chooses. A key without a value stands for an empty mapping.</summary>
    public IReadOnlyList<YamlValue> Entries()
    {
        List<YamlValue> entries = [];
        YamlValue? part = IsNull ? null : this;
        for (int merges = 0; part is not null; merges++)
        {
            Require(merges > MergesMax ? $"'{key}' merges more than {MergesMax} mappings, or itself. Write its keys out." : null);
            YamlValue[] own = part.OwnEntries();
            entries.AddRange(own.Where(entry => entry.Key != MergeKey));
            part = Array.Find(own, entry => entry.Key == MergeKey);
        }
        return [.. entries.DistinctBy(entry => entry.Key)];
    }

    /// <summary>The entries of a mapping that can have only these keys.</summary>
    public YamlFields Fields(params string[] known)
    {
        IReadOnlyList<YamlValue> entries = Entries();
        return entries.FirstOrDefault(entry => !known.Contains(entry.Key)) is { } unknown
            ? throw unknown.Refuse(
                $"The key '{unknown.Key}' is unknown here. The nearest is "
                    + $"'{known.MinBy(each => EditDistance.Between(each, unknown.Key[..Math.Min(unknown.Key.Length, 100)]))}'. "
                    + $"The keys are: {string.Join(", ", known)}."
            )
            : new YamlFields(this, entries);
    }

    /// <summary>The items of a list. A single value stands for a list of one.</summary>
    public IReadOnlyList<YamlValue> Items() =>
        IsNull ? []
        : Untagged() is YamlSequenceNode list ? [.. list.Select(item => new YamlValue(file, key, item, item.Start.Line))]
        : [this];

    /// <summary>The text as it was typed. YAML's guesses, such as a number for 0123 or false for no, do not apply.</summary>
    public string Text() =>
        !IsNull && Untagged() is YamlScalarNode { Value: { } text }
            ? text
            : throw Refuse(IsNull ? $"'{key}' has no value. Give it one." : $"'{key}' must be a single value. If it is text, quote it.");

    public bool Flag() => bool.TryParse(Text(), out bool flag) ? flag : throw Refuse($"'{key}' is '{Text()}': expected true or false.");

    /// <summary>A whole number. If it is in "ms" or "bytes", it can have a unit.</summary>
    public long Number(long max = long.MaxValue, long min = 1, string unit = "") =>
        long.TryParse(Units.Expand($".{unit}", Text()), NumberStyles.None, CultureInfo.InvariantCulture, out long number)
        && number >= min
        && number <= max
            ? number
            : throw Refuse($"'{key}' is '{Text()}': expected a whole number from {min} to {max}.{Units.DescribeFor($".{unit}")}");

    private YamlValue[] OwnEntries() =>
        Untagged() is YamlMappingNode mapping
            ?
            [
                .. mapping.Select(entry => new YamlValue(
                    file,
                    new YamlValue(file, $"a key of {key}", entry.Key, entry.Key.Start.Line).Text(),
                    entry.Value,
                    entry.Key.Start.Line
                )),
            ]
            : throw Refuse($"'{key}' must be a mapping: indented lines of the form key: value, with a space after the colon.");

    private YamlNode Untagged() =>
        node.Tag.IsEmpty ? node : throw Refuse($"'{key}' has the tag {node.Tag}, which is not supported. Remove it, or quote the value.");
}
