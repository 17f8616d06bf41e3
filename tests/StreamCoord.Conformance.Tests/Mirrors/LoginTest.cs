using System.Text;
using StreamCoord.Cli.Tests;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Conformance.Tests.Mirrors;

/// <summary>
/// A source whose Kafka listener needs a login, and a target. Besides the test's admin, only copier may read the source's topic, so each
/// copied record shows that the login has named it. Each test starts the two silos.
/// </summary>
[RunsIn(TestTier.Soak)]
public abstract class LoginTest : IAsyncDisposable
{
    private protected TemporaryDirectory Files { get; } = new();

    private protected ITestSilo Source { get; private set; } = null!;

    private protected ITestSilo Target { get; set; } = null!;

    private protected string TargetDirectory => Files.Combine("target");

    public virtual async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        using (Files)
        {
            await (Target?.DisposeAsync() ?? default);
            await (Source?.DisposeAsync() ?? default);
        }
    }

    private protected static Task<ToolResult> TryAsync(ITestSilo silo, string line, string input = "") =>
        Tool.RunAsync([.. line.Split(' ', StringSplitOptions.RemoveEmptyEntries), "--url", $"{silo.Http.BaseAddress}"], input);

    private protected async Task<string> AtSourceAsync(string line, string input = "") =>
        (await TryAsync(Source, $"{line} --user admin:secret", input)).Done().Out;

    private protected async Task<string> AtTargetAsync(string line, string input = "") => (await TryAsync(Target, line, input)).Done().Out;

    private protected async Task StartSourceAsync(params string[] options)
    {
        Source = await InProcessSilo.StartAsync(
            Files.Combine("source"),
            [
                "--StreamCoord:Kafka:Security=SaslPlaintext",
                "--StreamCoord:Kafka:SaslUsers=admin:secret",
                "--StreamCoord:Authorization:Enabled=true",
                "--StreamCoord:Authorization:SuperUsers=User:copier;User:admin",
                "--StreamCoord:Authorization:AllowIfNoAcl=false",
                .. options,
            ]
        );
        await AtSourceAsync("topics create orders");
    }

    /// <summary>Writes a record at the source, and waits until the mirror m has copied it.</summary>
    private protected async Task CopyAsync(string value)
    {
        await AtSourceAsync("produce orders", $"{value}\n");
        await Poll.UntilAsync(async () => (await TryAsync(Target, "mirror sync m --timeout 120")).Code == 0);
        Assert.Contains(value, await AtTargetAsync("consume orders --from-beginning --exit"), StringComparison.Ordinal);
    }

    private protected async Task AssertRefusedAsync(string message, string flags, string input = "")
    {
        ToolResult result = await TryAsync(Target, $"mirror create m --kafka {Source.Kafka} {flags}", input);
        Assert.True(result.Code != 0 && result.Error.Contains(message, StringComparison.Ordinal), $"{flags}: {result}");
    }

    private protected Task AwaitProblemAsync(string text) =>
        Poll.ForAsync(() => TryAsync(Target, "mirror status m"), status => status.Out.Contains(text, StringComparison.Ordinal));

    private protected async Task AssertHiddenAsync(params string[] secrets)
    {
        string[] shown =
        [
            await AtTargetAsync("mirror status -o json"),
            await AtTargetAsync("znodes get /streamcoord/mirrors/m"),
            Target.Output,
            .. Directory
                .GetFiles(TargetDirectory, "*.log", SearchOption.AllDirectories)
                .Select(file => File.ReadAllText(file, Encoding.Latin1)),
        ];
        Assert.DoesNotContain(shown, text => secrets.Any(text.Contains));
    }
}
