using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Coordination.Acls;
using StreamCoord.Server;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Access;

/// <summary>A znode that is private to a digest user stays so in backups and exports, in a cluster without authorization.</summary>
public sealed class PrivateZNodeTests : IDisposable
{
    private readonly TemporaryDirectory _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task ABackup_IsRefused_UnlessTheCallerCanReadIt_AndAnExportIsPrivate()
    {
        var options = new StreamCoordServerOptions { Settings = { ["ZooKeeper:SuperDigest"] = AuthSchemes.DigestOf("root:top-secret") } };
        await using var site = new Site(await StreamCoordServer.StartAsync(options, TestContext.Current.CancellationToken));
        (string refused, string export) = (_files.Combine("refused.tar"), _files.Combine("vault.json"));
        await site.RunAsync($"cluster backup {_files.Combine("before.tar")}");
        await site.RunAsync("znodes create /vault secret --acl auth::cdrwa --user app:password");

        Assert.Matches("/vault.*--user.*ZooKeeper:SuperDigest", await site.RefusalOfAsync($"cluster backup {refused}"));
        await site.RefusalOfAsync($"cluster backup {refused} --user app:guessed");
        await site.RunAsync($"cluster backup {_files.Combine("app.tar")} --user app:password");
        await site.RunAsync($"znodes export /vault {export} --user app:password");
        Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(export) == (UnixFileMode.UserRead | UnixFileMode.UserWrite));
        Assert.Contains("already exists", await site.RefusalOfAsync($"znodes export /vault {export} --user app:password"));

        await site.RunAsync("znodes delete /vault");

        await site.RefusalOfAsync($"cluster backup {refused}");
        Assert.False(File.Exists(refused));
        await site.RunAsync($"cluster backup {_files.Combine("root.tar")} --user root:top-secret");
    }
}
