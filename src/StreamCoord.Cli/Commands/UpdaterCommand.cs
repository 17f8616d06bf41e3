using System.CommandLine;
using System.CommandLine.Parsing;
using StreamCoord.Cli.Kubernetes;
using StreamCoord.Log.Storage;

namespace StreamCoord.Cli.Commands;

/// <summary>Runs an <see cref="Updater"/> until it is stopped, and prints each change of what it is waiting for.</summary>
internal static class UpdaterCommand
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(30);

    private static readonly Argument<string> StatefulSet = new("statefulset") { Description = "The silos' StatefulSet." };
    private static readonly Option<string?> VolumeSize = new("--volume-size") { Description = "Grow smaller volumes, such as to 200Gi." };
    private static readonly Option<string?> DoneFile = new("--done-file")
    {
        Description = "A file that exists while all pods are up to date and ready.",
    };
    private static readonly Option<bool> Prepare = new("--prepare")
    {
        Description = "Only remove the StatefulSet's rollingUpdate settings, so that its strategy can become OnDelete.",
    };
    private static readonly Option<Uri?> Api = new("--api")
    {
        Description = "The URL of Kubernetes. Default: the one that it gives its pods.",
        CustomParser = result => Uri.TryCreate(result.Tokens[0].Value, UriKind.Absolute, out Uri? url) ? url : Refuse(result),
    };
    private static readonly Option<string> Account = new("--account")
    {
        Description = "The directory with a service account's token, ca.crt and namespace.",
        DefaultValueFactory = _ => "/var/run/secrets/kubernetes.io/serviceaccount",
    };

    public static Command Create() =>
        new("updater", "In Kubernetes, replace outdated pods one at a time, and only while the other silos are ready.")
        {
            StatefulSet,
            VolumeSize,
            DoneFile,
            Prepare,
            Api,
            Account,
        };

    public static async Task<int> RunAsync(Invocation call)
    {
        if (call.Value(VolumeSize) is { } size && Quantity.TryParse(size) is null)
        {
            throw CliException.Usage($"--volume-size is '{size}': expected a size such as 200Gi.");
        }
        Uri address = call.Value(Api) ?? FindApi();
        string account = call.Value(Account)!;
        string space = await File.ReadAllTextAsync(Path.Combine(account, "namespace"), call.Stop);
        using var api = new KubernetesApi(address, account, space.Trim());
        if (call.Value(Prepare))
        {
            await api.ClearRollingUpdateAsync(call.Value(StatefulSet), call.Stop);
            return ExitCodes.Done;
        }
        var updater = new Updater(api, call.Value(StatefulSet), call.Value(VolumeSize));
        for (string? printed = null; ; await Task.Delay(PollInterval, call.Terminal.Time, call.Stop))
        {
            string[] waits = await StepAsync(call, updater);
            await MarkAsync(call, isDone: waits is []);
            string state = string.Join(Environment.NewLine, waits.DefaultIfEmpty("All silos are up to date."));
            if (state != printed)
            {
                await call.Out.WriteLineAsync(printed = state);
            }
        }
    }

    private static async Task<string[]> StepAsync(Invocation call, Updater updater)
    {
        using var timeout = new CancellationTokenSource(StepTimeout, call.Terminal.Time);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(call.Stop, timeout.Token);
        try
        {
            return await updater.StepAsync(stop.Token);
        }
        catch (HttpRequestException failure)
        {
            return [$"A request to Kubernetes failed and will be retried: {CliException.SentenceOf(failure)}"];
        }
        catch (OperationCanceledException) when (!call.Stop.IsCancellationRequested)
        {
            return ["A request to Kubernetes timed out and will be retried."];
        }
    }

    private static async Task MarkAsync(Invocation call, bool isDone)
    {
        if (call.Value(DoneFile) is not { } file || DiskPaths.Exists(file) == isDone)
        {
            return;
        }
        if (isDone)
        {
            await File.WriteAllTextAsync(file, "", call.Stop);
        }
        else
        {
            File.Delete(file);
        }
    }

    private static Uri FindApi() =>
        Environment.GetEnvironmentVariable("KUBERNETES_SERVICE_HOST") is { } host
        && ushort.TryParse(Environment.GetEnvironmentVariable("KUBERNETES_SERVICE_PORT"), out ushort port)
            ? new UriBuilder(Uri.UriSchemeHttps, host, port).Uri
            : throw CliException.Usage("The updater is not running in a pod. Name Kubernetes with --api, and an account with --account.");

    private static Uri? Refuse(ArgumentResult result)
    {
        result.AddError($"'{result.Tokens[0].Value}' is not a URL. Example: https://127.0.0.1:6443.");
        return null;
    }
}
