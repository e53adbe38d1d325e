<!-- The logs of the run on the stage, and of one that is compared with it. -->
