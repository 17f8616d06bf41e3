using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;
using StreamCoord.TestSupport.Processes;
using StreamCoord.TestSupport.Security;

namespace StreamCoord.Cli.Tests;

/// <summary>Tests a silo whose certificate is signed by a CA that this machine does not trust.</summary>
public sealed class PrivateAuthorityTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly TestAuthority _authority = new();

    public void Dispose()
    {
        _authority.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task TheTool_SaysWhatIsWrong_AndTrustsTheAuthorityItIsGiven()
    {
        Directory.CreateDirectory(PathOf("data"));
        await File.WriteAllTextAsync(PathOf("ca.pem"), _authority.Pem, TestContext.Current.CancellationToken);
        _authority.Issue("CN=localhost", PathOf("silo.pem"), PathOf("silo.key")).Dispose();
        await using ITestSilo silo = await InProcessSilo.StartAsync(
            PathOf("data"),
            "--StreamCoord:Http:Security=Ssl",
            $"--StreamCoord:Tls:CertificatePath={PathOf("silo.pem")}",
            $"--StreamCoord:Tls:KeyPath={PathOf("silo.key")}"
        );
        string[] list = ["topics", "list", "--url", $"https://{silo.Http.BaseAddress!.Authority}"];

        ToolResult untrusted = await Tool.RunAsync(list);
        ToolResult trusted = await Tool.RunAsync([.. list, "--cacert", PathOf("ca.pem")]);
        ToolResult unread = await Tool.RunAsync([.. list, "--cacert", PathOf("none.pem")]);
        ToolResult keyOnly = await Tool.RunAsync([.. list, "--cacert", PathOf("silo.key")]);

        Assert.Equal(ExitCodes.Unreachable, untrusted.Code);
        Assert.Contains("a certificate that cannot be trusted: ", untrusted.Error, StringComparison.Ordinal);
        Assert.Contains("--cacert", untrusted.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("inner exception", untrusted.Error, StringComparison.Ordinal);
        trusted.Done();
        Assert.Equal(ExitCodes.Usage, unread.Code);
        Assert.Contains("none.pem", unread.Error, StringComparison.Ordinal);
        Assert.Contains("no certificate in PEM format", keyOnly.Error, StringComparison.Ordinal);
    }

    private string PathOf(string name) => Path.Combine(_directory.Path, name);
}
