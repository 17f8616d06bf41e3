namespace StreamCoord.Cli.Apply;

/// <summary>A mapping whose keys are all known. Pure.</summary>
internal sealed class YamlFields(YamlValue owner, IReadOnlyList<YamlValue> entries)
{
    public YamlValue? this[string key] => entries.FirstOrDefault(entry => entry.Key == key);

    public YamlValue Required(string key) => this[key] ?? throw owner.Refuse($"'{owner.Key}' needs the key '{key}'.");
}
