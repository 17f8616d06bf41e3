using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Apply;

/// <summary>One test's files on the shared silo. In files, commands and output, X stands for a name that only this test uses.</summary>
internal sealed class Workplace(OneSilo silo) : IDisposable
{
    private readonly TemporaryDirectory _files = new();
    private readonly string _name = $"n{Guid.NewGuid():n}";

    public void Dispose() => _files.Dispose();

    /// <summary>Writes a file, and returns its path.</summary>
    public string Write(string text, string name = "a.yaml")
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_files.Combine(name))!);
        File.WriteAllText(_files.Combine(name), Own(text));
        return _files.Combine(name);
    }

    public Task<ToolResult> ApplyAsync(string text, string flags = "", string name = "a.yaml") =>
        RunAsync(["apply", Write(text, name), .. flags.Split(' ', StringSplitOptions.RemoveEmptyEntries)]);

    public Task<ToolResult> RunAsync(string line, string input = "") => RunAsync(Own(line).Split(' '), input);

    public async Task<ToolResult> RunAsync(string[] arguments, string input = "")
    {
        ToolResult result = await silo.RunAsync(arguments, input);
        return new(result.Code, Shorten(result.Out), Shorten(result.Error));
    }

    public async Task<bool> HasTopicAsync(string topic) => (await RunAsync($"topics describe {topic}")).Code == ExitCodes.Done;

    public string Own(string text) => text.Replace("X", _name);

    private string Shorten(string text) => text.Replace(_files.Path + Path.DirectorySeparatorChar, "").Replace(_name, "X");
}
