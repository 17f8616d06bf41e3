using LeaderAndWorkers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using SampleHosting;
using StreamCoord.Client;

using IHost? host = await SampleHost.TryStartAsync(args);
if (host is null)
{
    return 1;
}
if (args.Contains("--Copy"))
{
    await new Worker(host.Services.GetRequiredService<StreamCoordClient>(), args[^1], Console.Out).RunAsync();
    return 0;
}

await using SampleCopy ada = SampleCopy.Start("ada", args);
await ada.AwaitLineAsync("leads");
await using SampleCopy bob = SampleCopy.Start("bob", args);
await bob.AwaitLineAsync("works on");
await using SampleCopy eve = SampleCopy.Start("eve", args);
await eve.AwaitLineAsync("works on");
Console.WriteLine($"Three processes: ada leads. It sees {await ada.AwaitLineAsync("members: ada, bob, eve")}");
ada.Kill();
long since = TimeProvider.System.GetTimestamp();
Console.WriteLine("ada is killed ...");
Console.WriteLine(
    $"bob {await bob.AwaitLineAsync("leads")}, and sees {await bob.AwaitLineAsync("members: bob, eve")}, "
        + $"{TimeProvider.System.GetElapsedTime(since).TotalSeconds:N1} s later: ada's session timeout was 4 s."
);
Console.WriteLine($"eve {await eve.AwaitLineAsync("works on 3 regions")}: ada's regions were reassigned.");
return 0;
