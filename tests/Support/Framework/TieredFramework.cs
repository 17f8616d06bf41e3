using System.Reflection;
using StreamCoord.TestSupport.Tiers;
using Xunit.Sdk;
using Xunit.v3;

namespace StreamCoord.TestSupport.Framework;

/// <summary>
/// xUnit with two additions. Each test has exactly one trait <c>Tier</c>; ordinary traits cannot do that, because a method's add to those
/// of its class. And a run that has a <see cref="Journal"/> records its results there, and leaves out the tests that it already lists.
/// </summary>
public sealed class TieredFramework : XunitTestFramework
{
    internal const string TierTrait = "Tier";

    protected override ITestFrameworkDiscoverer CreateDiscoverer(Assembly assembly) => new Discoverer(Describe(assembly));

    protected override ITestFrameworkExecutor CreateExecutor(Assembly assembly) => new Executor(Describe(assembly));

    private static XunitTestAssembly Describe(Assembly assembly) => new(assembly, configFilePath: null);

    private sealed class Discoverer(IXunitTestAssembly assembly) : XunitTestFrameworkDiscoverer(assembly)
    {
        protected override ValueTask<bool> FindTestsForMethod(
            IXunitTestMethod testMethod,
            ITestFrameworkDiscoveryOptions discoveryOptions,
            Func<ITestCase, ValueTask<bool>> discoveryCallback
        ) => base.FindTestsForMethod(testMethod, discoveryOptions, found =>
            {
                TestTier tier = RunsInAttribute.TierOf(testMethod.TestClass.Class, testMethod.Method);
                Dictionary<string, HashSet<string>> traits = ((XunitTestCase)found).Traits;
                traits[TierTrait] = [$"{tier}"];
                if (tier != TestTier.Fast)
                {
                    // Obsolete: kept for command lines that filter by it. Use the tier.
                    traits["Category"] = ["Long"];
                }
                return discoveryCallback(found);
            });
    }

    private sealed class Executor(IXunitTestAssembly assembly) : XunitTestFrameworkExecutor(assembly)
    {
        public override async ValueTask RunTestCases(
            IReadOnlyCollection<IXunitTestCase> testCases,
            IMessageSink executionMessageSink,
            ITestFrameworkExecutionOptions executionOptions,
            CancellationToken cancellationToken
        )
        {
            if (Journal.OfThisRun is not { } journal)
            {
                await base.RunTestCases(testCases, executionMessageSink, executionOptions, cancellationToken);
                return;
            }
            HashSet<string> finished = journal.ReadFinishedCases();
            using var siloStarts = new InProcessSiloStarts(journal.AddSiloStart);
            using var recorder = new ResultRecorder(journal, executionMessageSink, cancellationToken);
            await base.RunTestCases(
                [.. testCases.Where(test => !finished.Contains(test.UniqueID))],
                recorder,
                executionOptions,
                cancellationToken
            );
        }
    }
}
