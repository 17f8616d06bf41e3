using StreamCoord.TestSupport.Databases;

// Three silos and a database saturate a small machine, so run one cluster at a time.
[assembly: Xunit.v3.Parallelization(Mode = Xunit.Sdk.ParallelMode.None)]
[assembly: AssemblyFixture(typeof(PostgreSqlServer))]
[assembly: RunsIn(TestTier.Soak)]
