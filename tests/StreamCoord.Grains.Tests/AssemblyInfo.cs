[assembly: RunsIn(TestTier.Gate)]
