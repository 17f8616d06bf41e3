[assembly: RunsIn(TestTier.Fast)]
