using System.Text;
using StreamCoord.Conformance.Tests.Kerberos;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Conformance.Tests.Mirrors;

/// <summary>Mirrors with tickets of MIT's KDC. The target is a process, because the library reads the process's environment.</summary>
public sealed class KerberosLoginTests : LoginTest
{
    private readonly Realm _realm = new();

    private string Keytab => _realm.KeytabOf("copier");

    public override async ValueTask DisposeAsync()
    {
        using (_realm)
        {
            await base.DisposeAsync();
        }
    }

    [Fact]
    public async Task AMirror_LogsInWithItsKeytab_AlsoAfterARestart_AndAChangeOfKeys()
    {
        await StartAsync("--StreamCoord:ZNodes:TopicReadable=true", "--StreamCoord:Kafka:ReauthenticateMs=4000");
        await AtSourceAsync("znodes create /shop open");
        Assert.DoesNotContain("gssapi", await ReadLibrariesAsync(), StringComparison.Ordinal);

        await AtTargetAsync($"mirror create m --kafka {Source.Kafka} --znodes /shop --sasl-kerberos-keytab {Keytab}");
        await CopyAsync("first");

        Assert.Contains("open", await AtTargetAsync("znodes get /shop"), StringComparison.Ordinal);
        byte[] keys = await File.ReadAllBytesAsync(Keytab, TestContext.Current.CancellationToken);
        await AssertHiddenAsync(Convert.ToBase64String(keys)[..40], Encoding.Latin1.GetString(keys[^20..^4]));

        // The source loses the key of the cached ticket.
        await _realm.AddAsync(Files.Combine("newer.keytab"), "kafka/127.0.0.1");
        File.Move(Files.Combine("newer.keytab"), _realm.Keytab, overwrite: true);
        await Poll.UntilAsync(() => Source.Output.Contains("ticket was refused", StringComparison.Ordinal));
        await CopyAsync("second");

        await _realm.AddAsync(Keytab, "copier");
        await Target.DisposeAsync();
        await StartTargetAsync();
        await AwaitProblemAsync("Check that the keytab has the current keys");
        await AtTargetAsync($"mirror alter m --kafka {Source.Kafka} --sasl-kerberos-keytab {Keytab}");
        await CopyAsync("third");

        await AtSourceAsync("topics create back");
        Assert.Contains(
            "Copied 3 records",
            await AtTargetAsync($"topics push orders --target-topic back --kafka {Source.Kafka} --sasl-kerberos-keytab {Keytab}"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task AMirror_OutlivesItsTickets()
    {
        await StartAsync("--StreamCoord:Kafka:ReauthenticateMs=2000");
        await _realm.RunAsync("admin", "kadmin.local", "modprinc", "-maxlife", "10s", "copier");
        await AtTargetAsync($"mirror create m --kafka {Source.Kafka} --sasl-kerberos-keytab {Keytab}");
        await CopyAsync("first");

        // This ticket is newer than the mirror's, so they have expired when it has.
        await _realm.RunAsync("copier", "kinit", "-kt", Keytab, "copier");
        await Poll.UntilAsync(async () => await _realm.RunAsync("copier", "sh", "-c", "klist -s || echo expired") is ["expired"]);

        await CopyAsync("second");
    }

    [Fact]
    public async Task AFailedLogin_NamesItsCause_AndNeverUsesTheSilosOwnIdentity()
    {
        await StartAsync("--StreamCoord:Kerberos:NameRules=RULE:[1:$1](copier)");
        string others = Files.Combine("others.keytab");
        await _realm.AddAsync(others, "bob", "carol");
        string stale = Files.Combine("stale.keytab");
        File.Copy(Keytab, stale);
        await _realm.LogInAsync("copier");

        await AssertRefusedAsync("keytab is missing", "--sasl-kerberos-principal copier");
        await AssertRefusedAsync("needs a keytab", "--sasl-mechanism GSSAPI");
        await AssertRefusedAsync("has the current keys", $"--sasl-kerberos-keytab {stale}");
        await AssertRefusedAsync("no keys of that principal", $"--sasl-kerberos-keytab {others} --sasl-kerberos-principal copier");
        await AssertRefusedAsync("bob@CORP.TEST, carol@CORP.TEST", $"--sasl-kerberos-keytab {others}");
        await AssertRefusedAsync("source refused the ticket", $"--sasl-kerberos-keytab {others} --sasl-kerberos-principal bob");
        await AssertRefusedAsync("another kind of file", $"--sasl-kerberos-keytab {_realm.Configuration}");
        await AssertRefusedAsync("not found in Kerberos database", $"--sasl-kerberos-keytab {Keytab} --sasl-kerberos-service-name other");
        await AssertRefusedAsync("service name is invalid", $"--sasl-kerberos-keytab {Keytab} --sasl-kerberos-service-name kafka/host");
        _realm.StopKdc();
        await AssertRefusedAsync("Cannot contact any KDC", $"--sasl-kerberos-keytab {Keytab}");
    }

    private async Task StartAsync(params string[] options)
    {
        await _realm.StartAsync();
        await _realm.LogInAsync("copier");
        await StartSourceAsync([$"--StreamCoord:Kerberos:KeytabPath={_realm.Keytab}", .. options]);
        await StartTargetAsync();
    }

    // Its process has the tickets and the keys of copier as the library's defaults, which no mirror may use.
    private async Task StartTargetAsync()
    {
        string[] command = ["env", $"KRB5_CONFIG={_realm.Configuration}", $"KRB5CCNAME={Keytab}.tickets", $"KRB5_CLIENT_KTNAME={Keytab}"];
        SiloProcess silo = SiloProcess.Launch(SiloPlace.Loopback with { Command = command }, TargetDirectory);
        Target = silo;
        await silo.AwaitServingAsync(TargetDirectory);
    }

    private Task<string> ReadLibrariesAsync() => File.ReadAllTextAsync($"/proc/{((SiloProcess)Target).Id}/maps");
}
