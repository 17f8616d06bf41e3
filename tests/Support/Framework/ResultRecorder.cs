using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Xunit.Sdk;

namespace StreamCoord.TestSupport.Framework;

/// <summary>
/// Writes xUnit's results to a journal on their way to its reporter, and ends a process whose tests hang. A limit on the whole run would
/// also end one that is only slow. Thread-safe.
/// </summary>
public sealed partial class ResultRecorder : IMessageSink, IDisposable
{
    private const int HangExitCode = 124;

    private readonly ConcurrentDictionary<string, RunningCase> _running = new();
    private readonly Journal _journal;
    private readonly IMessageSink _reporter;
    private readonly CancellationToken _interrupted;
    private readonly Timer _silence;

    /// <param name="journal">Receives each test case when it has finished.</param>
    /// <param name="reporter">Receives every message.</param>
    /// <param name="interrupted">Later results are not recorded, because the interruption may have caused them.</param>
    public ResultRecorder(Journal journal, IMessageSink reporter, CancellationToken interrupted)
    {
        (_journal, _reporter, _interrupted) = (journal, reporter, interrupted);
        _silence = new Timer(_ => EndHungProcess(), null, SilenceMax, Timeout.InfiniteTimeSpan);
    }

    private static TimeSpan SilenceMax => TimeSpan.FromMinutes(30);

    public bool OnMessage(IMessageSinkMessage message)
    {
        switch (message)
        {
            case ITestCaseStarting starting:
                _running[starting.TestCaseUniqueID] = new RunningCase(starting);
                _journal.AddStart(starting.TestCaseUniqueID, _running[starting.TestCaseUniqueID].Method);
                break;
            case ITestStarting starting:
                _running[starting.TestCaseUniqueID].Names[starting.TestUniqueID] = starting.TestDisplayName;
                break;
            case ITestPassed or ITestFailed or ITestSkipped or ITestNotRun:
                var result = (ITestResultMessage)message;
                _running[result.TestCaseUniqueID].Add(result);
                _silence.Change(SilenceMax, Timeout.InfiniteTimeSpan);
                break;
            case ITestCaseFinished finished
                when _running.TryRemove(finished.TestCaseUniqueID, out RunningCase? ended) && !_interrupted.IsCancellationRequested:
                _journal.Add(ended.Results);
                break;
            case IErrorMetadata when !_interrupted.IsCancellationRequested:
                _journal.AddError();
                break;
            case ITestAssemblyFinished when !_interrupted.IsCancellationRequested:
                _journal.AddEnd();
                break;
        }
        return _reporter.OnMessage(message);
    }

    public void Dispose() => _silence.Dispose();

    [GeneratedRegex(@"\(seed: (?<seed>-?\d+)|^STREAMCOORD_TEST_SEED=(?<seed>-?\d+)", RegexOptions.Multiline)]
    private static partial Regex SeedText();

    private void EndHungProcess()
    {
        string running = string.Join(", ", _running.Values.Select(test => test.Method).DefaultIfEmpty("a fixture"));
        Console.Error.WriteLine($"No test has ended for {SilenceMax.TotalMinutes} minutes. Still running: {running}");
        Environment.Exit(HangExitCode);
    }

    private sealed class RunningCase(ITestCaseStarting start)
    {
        public string Method => $"{start.TestClassName}.{start.TestMethodName}";

        /// <summary>The display name of each row, by its id.</summary>
        public ConcurrentDictionary<string, string> Names { get; } = new();

        public ConcurrentQueue<Journal.Result> Results { get; } = new();

        public void Add(ITestResultMessage result)
        {
            (string outcome, string reason) = result switch
            {
                ITestPassed => ("passed", ""),
                ITestSkipped skipped => ("skipped", skipped.Reason),
                ITestNotRun => ("skipped", "It runs only with '-explicit on', as in the soak."),
                _ => ("failed", ""),
            };
            // A theory's seed is its argument. Other tests print theirs.
            string seed = SeedText().Match($"{Names.GetValueOrDefault(result.TestUniqueID)}\n{result.Output}").Groups["seed"].Value;
            string tier = start.Traits[TieredFramework.TierTrait].Single();
            Results.Enqueue(new(outcome, result.ExecutionTime, tier, Method, seed, start.TestCaseUniqueID, reason));
        }
    }
}
