using System.CommandLine;
using StreamCoord.Simulator;

Driver.FixHashSeeds();

var seed = new Option<int?>("--seed") { Description = "The first schedule's seed. Default: a new one." };
var count = new Option<int?>("--count") { Description = "How many schedules to run. Default: 1 with --seed, otherwise 100." };
var failures = new Option<int>("--failures") { Description = "Stop after this many failed schedules.", DefaultValueFactory = _ => 1 };
var trace = new Option<bool>("--trace") { Description = "Print the faults, the leadership table's changes and the silos' logs." };
var keys = new Option<bool>("--keys") { Description = "Give the topic a key index, and let writers compete for its keys." };
var brokers = new Option<bool>("--brokers") { Description = "Run whole silos, and Kafka clients with transactions, groups and topics." };
var undo = new Option<bool>("--undo") { Description = "Run whole silos, and a client that deletes topics and undoes that." };
var leases = new Option<bool>("--leases") { Description = "Run whole silos, and cut one off while clients hold locks." };
var znodes = new Option<bool>("--znodes") { Description = "Run whole silos, and ZooKeeper clients with sessions, watches and locks." };
var apps = new Option<bool>("--apps") { Description = "Run whole silos, and programs with the C# client." };
var echoes = new Option<bool>("--echoes") { Description = "Run whole silos, and deliver grain calls again after their responses." };
var backups = new Option<bool>("--backups") { Description = "Run whole silos with incremental backups, and check every backup." };
var sizes = new Option<bool>("--sizes") { Description = "Run whole silos, and add, remove, replace, drain and restart them." };
var only = new Option<string?>("--only") { Description = "With whole silos, run only the client of this class, such as KeyCreator." };
Option<bool>[] kinds = [keys, brokers, undo, leases, znodes, apps, echoes, backups, sizes];
var command = new RootCommand("Runs StreamCoord's production code on simulated machines. A seed repeats a schedule exactly.")
{
    seed,
    count,
    failures,
    trace,
    keys,
    brokers,
    undo,
    leases,
    znodes,
    apps,
    echoes,
    backups,
    sizes,
    only,
};
command.Validators.Add(given =>
{
    if (kinds.Count(given.GetValue) > 1)
    {
        given.AddError("Give only one of --keys, --brokers, --undo, --leases, --znodes, --apps, --echoes, --backups and --sizes.");
    }
    if (given.GetValue(only) is not null && !new[] { brokers, apps, echoes }.Any(given.GetValue))
    {
        given.AddError("--only needs --brokers, --apps or --echoes.");
    }
});
command.SetAction(given =>
    new Simulation(
        given.GetValue(seed) ?? System.Security.Cryptography.RandomNumberGenerator.GetInt32(int.MaxValue),
        given.GetValue(count) ?? (given.GetValue(seed) is null ? 100 : 1),
        given.GetValue(failures),
        given.GetValue(trace),
        kinds.FirstOrDefault(given.GetValue)?.Name,
        given.GetValue(only)
    ).Run()
);
return command.Parse(args).Invoke();
