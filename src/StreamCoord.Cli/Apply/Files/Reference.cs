namespace StreamCoord.Cli.Apply;

/// <summary>Text that a file only refers to, as <c>{env: NAME}</c> or <c>{file: PATH}</c>. No plan shows it: it can be secret.</summary>
internal sealed class Reference
{
    private readonly YamlValue _source;

    public Reference(YamlValue value)
    {
        YamlFields fields = value.Fields("env", "file");
        _source = (fields["env"], fields["file"]) switch
        {
            ({ } variable, null) => variable,
            (null, { } file) => file,
            _ => throw value.Refuse($"'{value.Key}' needs either 'env' or 'file'."),
        };
        Name = _source.Text();
    }

    /// <summary>The variable, or the path from the referring file's directory.</summary>
    public string Name { get; }

    public string Read() =>
        _source.Key == "file" ? YamlFiles.ReadText(Path.Combine(Path.GetDirectoryName(_source.File) ?? "", Name), _source.Place)
        // CI systems give a job an empty variable for a secret that it may not see.
        : Environment.GetEnvironmentVariable(Name) is { Length: > 0 } text ? text
        : throw _source.Refuse($"The environment variable {Name} is not set, or is empty. Set it.");

    public override string ToString() => $"from {(_source.Key == "file" ? "the file" : "the variable")} {Name}";
}
