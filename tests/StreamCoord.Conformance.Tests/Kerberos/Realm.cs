using System.Diagnostics;
using System.Net.NetworkInformation;
using StreamCoord.Conformance.Tests.Kafka;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Conformance.Tests.Kerberos;

/// <summary>
/// A realm of MIT's KDC on loopback, with keys for the silo's three services. Owns its files and the KDC. Its programs see no
/// configuration of the machine.
/// </summary>
internal sealed class Realm : IDisposable
{
    public const string Name = "CORP.TEST";

    private readonly string _programs = Path.GetFullPath(
        Prerequisite.Find(
            "MIT Kerberos, which needs the option --soak,",
            Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache/streamcoord/kerberos/usr")
        )
    );

    private readonly TemporaryDirectory _files = new();
    private readonly string _address = QuorumAddresses.Choose(1);
    private Process? _kdc;

    public string Keytab => _files.Combine("silo.keytab");

    public string Configuration => _files.Combine("krb5.conf");

    private string Libraries => Directory.GetDirectories($"{_programs}/lib", "*-linux-gnu*").Single();

    /// <summary>Creates the realm. <paramref name="clock"/> shifts the KDC's time, as in "-2h".</summary>
    public async Task StartAsync(string? clock = null)
    {
        await File.WriteAllTextAsync(
            Configuration,
            $$"""
            [libdefaults]
            default_realm = {{Name}}
            dns_lookup_kdc = false
            dns_lookup_realm = false
            dns_canonicalize_hostname = false
            qualify_shortname = ""
            rdns = false
            kdc_timesync = 0
            udp_preference_limit = 1
            [kdcdefaults]
            kdc_listen = {{_address}}
            kdc_tcp_listen = {{_address}}
            [realms]
            {{Name}} = {
                kdc = {{_address}}
                database_name = {{_files.Combine("principals")}}
                key_stash_file = {{_files.Combine("stash")}}
            }
            [dbmodules]
            db_module_dir = {{Libraries}}/krb5/plugins/kdb
            """
        );
        await RunAsync("admin", "kdb5_util", "create", "-s", "-P", "master");
        // Java's clients ask for the host's name, and the others for its address.
        await AddAsync(Keytab, "kafka/127.0.0.1", "kafka/localhost", "zookeeper/127.0.0.1", "zookeeper/localhost", "HTTP/127.0.0.1");
        string[] command = [.. EnvironmentOf("admin", clock), "krb5kdc", "-n"];
        _kdc = Process.Start(new ProcessStartInfo("env", command) { RedirectStandardError = true });
        await Poll.UntilAsync(Listens);
    }

    /// <summary>Gives principals new keys, and adds those to a keytab.</summary>
    public Task AddAsync(string keytab, params string[] principals) =>
        ClientProgram.RunAsync(
            principals.SelectMany(principal => new[] { $"addprinc -randkey {principal}", $"ktadd -k {keytab} {principal}" }),
            "env",
            [.. EnvironmentOf("admin"), "kadmin.local"]
        );

    /// <summary>Creates a principal, and gets the ticket with which <see cref="RunAsync"/> acts as it.</summary>
    public async Task LogInAsync(string principal, string? clock = null)
    {
        await AddAsync(KeytabOf(principal), principal);
        await RunAtAsync(clock, principal, "kinit", "-l", "1h", "-kt", KeytabOf(principal), principal);
    }

    /// <summary>Adds principals that share one key, as the names of an Active Directory account do.</summary>
    public Task AddWithOneKeyAsync(string keytab, params string[] principals) =>
        ClientProgram.RunAsync(
            principals.SelectMany(principal =>
                new[]
                {
                    $"delprinc -force {principal}",
                    $"addprinc -pw same -e aes256-cts:onlyrealm {principal}",
                    $"ktadd -norandkey -k {keytab} {principal}",
                }
            ),
            "env",
            [.. EnvironmentOf("admin"), "kadmin.local"]
        );

    public string KeytabOf(string principal) => _files.Combine($"{Uri.EscapeDataString(principal).Replace('%', '_')}.keytab");

    public Task<string[]> RunAsync(string principal, params string[] command) => RunAtAsync(null, principal, command);

    public Task<string[]> RunAtAsync(string? clock, string principal, params string[] command) =>
        ClientProgram.RunAsync([], "env", [.. EnvironmentOf(principal, clock), .. command]);

    /// <summary>Writes a JAAS file for a Java client, and returns its path.</summary>
    public async Task<string> WriteLoginAsync(string section, string principal)
    {
        string path = _files.Combine($"{section}.conf");
        await File.WriteAllTextAsync(
            path,
            $$"""
            {{section}} {
                com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab="{{KeytabOf(
                principal
            )}}" principal="{{principal}}";
            };
            """
        );
        return path;
    }

    public void StopKdc()
    {
        _kdc?.Kill();
        _kdc?.WaitForExit();
    }

    public void Dispose()
    {
        using (_files)
        using (_kdc)
        {
            StopKdc();
        }
    }

    /// <summary>The variables with which a program acts as a principal.</summary>
    public string[] EnvironmentOf(string principal, string? clock = null) =>
        [
            $"PATH={_programs}/bin:{_programs}/sbin:{Environment.GetEnvironmentVariable("PATH")}",
            $"LD_LIBRARY_PATH={Libraries}",
            $"SASL_PATH={Libraries}/sasl2",
            $"PYTHONPATH={_programs}/lib/python3/dist-packages",
            $"KRB5_CONFIG={Configuration}",
            $"KRB5_KDC_PROFILE={Configuration}",
            $"KRB5CCNAME=FILE:{KeytabOf(principal)}.tickets",
            .. clock is null ? [] : new[] { $"LD_PRELOAD={Libraries}/faketime/libfaketime.so.1", $"FAKETIME={clock}" },
        ];

    private bool Listens() => IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Any(each => $"{each}" == _address);
}
