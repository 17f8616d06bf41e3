using System.Text;
using StreamCoord.Cli.Tests;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

[assembly: AssemblyFixture(typeof(OneSilo))]

namespace StreamCoord.Cli.Tests;

/// <summary>The silo shared by all tests. Each test uses its own topics, groups and znodes.</summary>
public sealed class OneSilo : IAsyncLifetime
{
    private readonly TemporaryDirectory _directory = new();

    /// <summary>The silo.</summary>
    public SiloProcess Silo { get; private set; } = null!;

    /// <summary>Runs the tool against the silo with the given standard input.</summary>
    internal Task<ToolResult> RunAsync(string[] arguments, string input = "") =>
        Tool.RunAsync([.. arguments, "--url", Silo.Http.BaseAddress!.ToString()], input);

    /// <summary>Corrupts one byte of the segment that contains the text.</summary>
    internal void FlipByte(string text, int position)
    {
        byte[] wanted = Encoding.UTF8.GetBytes(text);
        string file = Assert.Single(Directory.GetFiles(Path.Combine(_directory.Path, "logs"), "*.log", SearchOption.AllDirectories), file =>
            File.ReadAllBytes(file).AsSpan().IndexOf(wanted) >= 0
        );
        using FileStream stream = File.Open(file, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        stream.Position = position;
        int value = stream.ReadByte();
        stream.Position = position;
        stream.WriteByte((byte)(value ^ 0x20));
    }

    public async ValueTask InitializeAsync() => Silo = await SiloProcess.StartAsync(_directory.Path);

    public async ValueTask DisposeAsync()
    {
        await Silo.DisposeAsync();
        _directory.Dispose();
    }
}
